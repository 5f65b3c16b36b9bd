// What only Keelson's own packages use: the change feed, its relay, the examination of a dump, and who may read the past.
export type { CallersPast } from "./access.ts";
export { type Dump, examineDump } from "./examine/dump.ts";
export { ClusterScope } from "./feed/cluster-scope.ts";
export { clusterView } from "./feed/cluster-view.ts";
export { resumePosition } from "./feed/cursor.ts";
export { type FeedLog, readFeed } from "./feed/feed.ts";
export { apiSource, type FeedSource, firstEvent, followLines, parseEventHead } from "./feed/follow.ts";
export { storeSource } from "./feed/store-source.ts";
export { type PastPermission, type PastPermissionOf, PastRule } from "./past-rule.ts";
export { isSuccessor, parseMessage, type StoredMessage } from "./relay/cloud-event.ts";
export { Relay } from "./relay/relay.ts";
export { streamSource } from "./relay/stream-source.ts";
export { type Period, RevisionSet } from "./revision-set.ts";
export { oldSecretsPermission, withheldText, withheldWarning } from "./withheld.ts";
