// What only Keelson's own packages use: the change feed, its relay, and the examination of a dump.
export { type Dump, examineDump } from "./examine/dump.ts";
export { ClusterScope, clusterView } from "./feed/cluster-view.ts";
export { resumePosition } from "./feed/cursor.ts";
export { type FeedLog, readFeed } from "./feed/feed.ts";
export { apiSource, type FeedSource, followLines, parseEventHead } from "./feed/follow.ts";
export { storeSource } from "./feed/store-source.ts";
export { Relay } from "./relay/relay.ts";
