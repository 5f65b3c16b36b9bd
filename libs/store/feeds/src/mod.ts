// How changes reach their readers: the event log's publisher and follower loops, and the store's client.
export type {
  EventSource,
  Follower,
  FollowerStatus,
  RepairSink,
  RepairSource,
  ResourceEvent,
  ResourceFeed,
} from "./eventlog/contract.ts";
export { everyResource } from "./eventlog/contract.ts";
export { createFollower } from "./eventlog/follower.ts";
export type { EventPublisherStatus } from "./eventlog/publisher-loop.ts";
export { createEventPublisher } from "./eventlog/publisher-loop.ts";
export { createResourceFeed } from "./eventlog/resource-feed.ts";
export { createStoreRepairSource } from "./eventlog/store-repair.ts";
export type { AuthorSource, WriteCause } from "./cause.ts";
export { causeBytesMax, causeMetadata, traceOfCause } from "./cause.ts";
export type {
  ConnectedEtcdClient,
  EtcdClient,
  StoreEntry,
  StoreRange,
  StoreRangeOptions,
} from "./etcd-client/etcd-client.ts";
export type { StoreGuard, StoreWrite, StoreWriteOptions } from "./etcd-client/writes.ts";
export { createEtcdClient, prefixRange } from "./etcd-client/etcd-client.ts";
export type { KeyErasure, StoreHistory } from "./etcd-client/store-history.ts";
export type { MemberStatus } from "./etcd-client/member-status.ts";
export type { ChannelRotation } from "./etcd-client/endpoints.ts";
export type { StoreWatchHandler } from "./etcd-client/watch.ts";
export { BalancedChannel } from "./members/balanced-channel.ts";
export { createNamedClient } from "./members/named-client.ts";
export type { Credentials } from "./members/login.ts";
export { undelivered } from "./undelivered.ts";
export { resolveTargets, type Target } from "./members/targets.ts";
export { endRpcSpan, rpcAttributes, traceStoreClient } from "./rpc-spans.ts";
export { hasStatus, uncertain } from "./etcd-client/store-errors.ts";
export { settlesWithin } from "./settles-within.ts";
