// The driver of the pure Raft core: it connects a member to its disk, network and clock.
export type {
  CommittedEntry,
  RaftGroup,
  RaftGroupConfig,
  RaftStatus,
  ReplicatedStateMachine,
  StateMachineSnapshot,
} from "./contract.ts";
export { hexId, type Member, type MemberChange, type MemberChangeRefusal } from "./member.ts";
export { meterTransport } from "./metered-transport.ts";
export type { HashPoint, PeerAddress, PeerTransport } from "./peer-transport.ts";
export type { ClusterDescription } from "./describe-cluster.ts";
export { describeCluster } from "./describe-cluster.ts";
export { isDiskFull, SpaceWaiter } from "./disk-space.ts";
export { createRaftGroup } from "./create-raft-group.ts";
export { loggedEntries } from "./read-committed.ts";
export type { PeerChannels } from "./rpc-peer-transport.ts";
export { createRpcPeerTransport } from "./rpc-peer-transport.ts";
export { dialTargetOf, parseStoreUrl, type StoreUrl } from "./store-url.ts";
export { confOfMembers, decodeLogMark, encodeLogMark } from "./membership.ts";
export type { WalDamage } from "./wal-scrub.ts";
export { WalWriter, openWal } from "./wal-writer.ts";
export { isReplica, isReplicaId, memberIdFrom } from "./replica-id.ts";
export { checkedJson, hasValidChecksum, isDamagedJson } from "./checked-json.ts";
export { usableUrls } from "./guest-links.ts";
export type { LoggedEntry } from "./entry-kinds.ts";
export { DamagedWal, type WantedEntry } from "./mend-wal.ts";
export { peerRecordsFile } from "./peer-records.ts";
export { readLogOwner, readStoppedLog, readStoppedMember, removeLog, type StoppedLog } from "./stopped-member.ts";
