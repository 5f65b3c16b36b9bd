// The driver of the pure Raft core: it connects a member to its disk, network and clock.
export type {
  CommittedEntry,
  ProposalWaiter,
  RaftGroup,
  RaftGroupConfig,
  RaftGroupOptions,
  RaftRole,
  RaftStatus,
  ReplicatedStateMachine,
  SnapshotPosition,
  StateMachineSnapshot,
} from "./contract.ts";
export type { Member, MemberChange, MemberChangeRefusal, MemberId } from "./member.ts";
export { meterTransport } from "./metered-transport.ts";
export type { PeerAddress, PeerHandler, PeerIdentity, PeerMessage, PeerTransport } from "./peer-transport.ts";
export type { ClusterDescription } from "./describe-cluster.ts";
export { describeCluster } from "./describe-cluster.ts";
export { isDiskFull, SpaceWaiter } from "./disk-space.ts";
export { createRaftGroup } from "./raft-group.ts";
export { loggedEntries } from "./read-committed.ts";
export type { RpcPeerTransportOptions } from "./rpc-peer-transport.ts";
export type { PeerChannels } from "./rpc-peer-transport.ts";
export { createRpcPeerTransport } from "./rpc-peer-transport.ts";
export type { SnapshotHeader } from "./snapshot-header.ts";
export { parseStoreUrl, type StoreUrl } from "./store-url.ts";
export * from "./deprecated.ts";
export { confOfMembers, decodeLogMark, encodeLogMark } from "./membership.ts";
export { WalWriter, openWal } from "./wal-writer.ts";
