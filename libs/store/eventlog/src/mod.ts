// The event log's pure state machines: the publisher, which sends applied revisions to the bus, and the follower, which
// restores their exact sequence. Also the subjects and the stream identity that both use.
export type { Offer } from "./chain.ts";
export { Chain } from "./chain.ts";
export { EventFollower } from "./follower.ts";
export type { FollowerCounts, FollowerEffect, FollowerOptions } from "./follower-effects.ts";
export { wholeLog } from "./follower-effects.ts";
export type { EventLogLimits } from "./limits.ts";
export { eventLogLimits } from "./limits.ts";
export type { PublishedRevision, PublisherSource } from "./publisher-source.ts";
export type { Connection, PublisherEffect, PublisherOptions } from "./publisher.ts";
export { EventPublisher } from "./publisher.ts";
export type { StreamIdentity } from "./stream-identity.ts";
export { describeStream, parseStreamDescription } from "./stream-identity.ts";
export {
  beaconSubject,
  captureWildcard,
  directoryOfTail,
  fillSubject,
  isMultiTail,
  liveSubject,
  liveSubjectsOf,
  liveWildcard,
  streamName,
  subjectTail,
} from "./subject.ts";
