// Bounds of informers.

/** Server-side timeout of a watch, chosen at random between the two values. */
export const watchSecondsMin = 300;
export const watchSecondsMax = 600;
/** A watch that is silent for this long is considered dead; servers send a bookmark every minute. */
export const watchSilenceMs = 150_000;
/** Older ones may be forgotten, since by then the informer's revision proves the same. */
export const tombstoneAgeMs = 300_000;
/** A resumed watch is expected to receive its first bookmark within this time. */
export const firstBookmarkMs = 1_000;
/** How often an idle watch is reopened for a waiting caller before the resource is relisted. */
export const reopensMax = 1;
/** Initial and maximum backoff after a failed list or watch. */
export const retryBaseMs = 50;
export const retryMaxMs = 2_000;
/** Timeout of one list, including all pages. */
export const listTimeoutMs = 30_000;
/** Polling interval while waiting for informers to reach a revision; well below the event log's beacon interval. */
export const reachedPollMs = 10;
/** Uids of deleted objects remembered per informer, as proof that an owner is gone. */
export const tombstonesMax = 50_000;
/** Delay before retrying a resource that the server does not serve. */
export const unservedRetryMs = 15_000;

/** How long a repair watch waits for further events of the same revision. */
export const revisionPauseMs = 5;
/** Objects of a first list or a replay that are handled before other work, such as renewing a Lease, gets a turn. */
export const objectsPerTurn = 1_000;
