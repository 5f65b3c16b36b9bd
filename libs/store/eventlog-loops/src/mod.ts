// The event log's publisher and follower loops.
export {
  type EventSource,
  everyResource,
  type Follower,
  type FollowerStatus,
  type RepairSink,
  type RepairSource,
  type ResourceEvent,
  type ResourceFeed,
} from "./contract.ts";
export { createFollower } from "./follower.ts";
export { createEventPublisher, type EventPublisherStatus } from "./publisher-loop.ts";
export { createResourceFeed } from "./resource-feed.ts";
export { createStoreRepairSource } from "./store-repair.ts";
