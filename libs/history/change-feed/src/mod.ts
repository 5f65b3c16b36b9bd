// The change feed: its protocol, its sources, its client, and the relay into JetStream.
export { ClusterScope } from "./cluster-scope.ts";
export { clusterView } from "./cluster-view.ts";
export { resumePosition } from "./cursor.ts";
export { type FeedLog, readFeed } from "./feed.ts";
export { type FeedSource, firstEvent, followLines, parseEventHead } from "./follow.ts";
export { Relay } from "./relay/relay.ts";
export { streamLines } from "./relay/stream-lines.ts";
export { streamNamePattern } from "./relay/subjects.ts";
export { storeSource } from "./store-source.ts";
