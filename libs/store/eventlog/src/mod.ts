// The event log's pure state machines: the publisher, which sends applied revisions to the bus, and the follower, which
// restores their exact sequence. Also the subjects and the stream identity that both use.
export { EventFollower } from "./follower.ts";
export type { FollowerEffect } from "./follower-effects.ts";
export { wholeLog } from "./follower-effects.ts";
export { eventLogLimits } from "./limits.ts";
export type { PublishedRevision, PublisherSource } from "./publisher-source.ts";
export type { PublisherEffect } from "./publisher.ts";
export { EventPublisher } from "./publisher.ts";
export { parseStreamDescription } from "./stream-identity.ts";
export { beaconSubject, captureWildcard, liveSubjectsOf, liveWildcard, streamName } from "./subject.ts";
