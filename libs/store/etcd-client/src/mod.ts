// The etcd client of Keelson's components and commands.
export { type AuthorSource, causeBytesMax, causeMetadata, traceOfCause, type WriteCause } from "./cause.ts";
export type { ChannelRotation } from "./endpoints.ts";
export {
  type ConnectedEtcdClient,
  createEtcdClient,
  type EtcdClient,
  prefixRange,
  type StoreEntry,
  type StoreRange,
  type StoreRangeOptions,
} from "./etcd-client.ts";
export type { MemberRepair } from "./member-repairs.ts";
export type { MemberStatus } from "./member-status.ts";
export { BalancedChannel } from "./members/balanced-channel.ts";
export type { Credentials } from "./members/login.ts";
export { createNamedClient } from "./members/named-client.ts";
export { resolveTargets, type Target } from "./members/targets.ts";
export { endRpcSpan, rpcAttributes, traceStoreClient } from "./rpc-spans.ts";
export { settlesWithin } from "./settles-within.ts";
export { hasStatus, storeError, uncertain } from "./store-errors.ts";
export type { KeyErasure, StoreHistory } from "./store-history.ts";
export { undelivered } from "./undelivered.ts";
export { batchOf, type StoreWatchHandler } from "./watch.ts";
export type { StoreGuard, StoreWrite, StoreWriteOptions } from "./writes.ts";
