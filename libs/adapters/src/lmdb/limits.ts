// Bounds of the lmdb storage and what happens at them.

/** Longest key lmdb is given; the port promises it. */
export const keyBytesMax = 1900;

/**
 * How long changes may collect in memory before they are committed. A random key costs a page in each commit, so few large
 * ones cost less than many; what a crash takes is replayed from the log.
 */
export const commitDelayMs = 3_000;

/** Rows that are committed at once instead: handing over one takes the event loop about 1 µs. */
export const commitRowsMax = 20_000;
/** Changes, also of the same rows: a restart replays as many. */
export const commitChangesMax = 30_000;
/** After a burst of so many changes they are committed as soon as none has come for a moment: the next start has less to replay. */
export const burstChangesMin = 1_000;
export const calmMs = 200;
/** Bytes of changes. */
export const commitBytesMax = 40 * 1024 * 1024;

/** Bytes in memory beyond which the storage gives up: the disk cannot follow. */
export const backlogBytesMax = 512 * 1024 * 1024;

/** Named tables in one environment. */
export const tablesMax = 96;

/** Address space first reserved for the map; it grows when needed. */
export const mapBytesInitial = 4 * 1024 * 1024 * 1024;

/** For lmdb to say why a commit failed. */
export const reasonLimitMs = 100;

/** Pages at the end that a database may count and never have written, since they were free again before they could be. */
export const unwrittenPagesMax = 64;
