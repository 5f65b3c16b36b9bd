// The limits and intervals of a member's archive.

/** How often the archive's loops look for work, and the longest wait before a failed task is tried again. */
export const tickMs = 1_000;
export const retryMsMax = 30_000;

/** The size limit is at most this share of the file system, so that the archive alone never fills it. */
export const diskShareMax = 0.5;

/** A new segment leaves this share of the disk's margin free, and checks that after this many bytes. */
export const sealMarginShare = 0.75;
export const sealCheckBytes = 256 * 1024;

/** How many times as fast as the uptime history is removed for its age. */
export const dropSpeedMax = 4;

/** The longest time that an applied revision waits to be archived. */
export const sealDelayMsMax = 5 * 60_000;

/**
 * Until then the store's own log is the archive of up to this many revisions. A segment has each key's previous value and
 * is merged with its like, so one large segment costs much less to write than many small ones.
 */
export const sealRevisionsMax = 65_536;
/** The time between two members' turns, after a compaction or when revisions have waited. */
export const sealTurnMs = 2_000;
/** A new segment's values are at most this share of the free disk space, unless they fit a small batch. */
export const sealFreeShareMax = 0.25;

/** A merge rests this many times as long as it has worked, in pauses of this length. */
export const mergeRest = { factor: 2, minMs: 10, maxMs: 50 } as const;

/** What one step reads from the database. */
export const stepRevisionsMax = 128;
export const stepKeysMax = 256;
export const stepBytesMax = 256 * 1024;

/** The resolution with which a member notes when it applied a revision, and how many notes it keeps. */
export const timeSampleMs = 1_000;
export const timeSamplesMax = 100_000;

/** Secrets are erased in this many rounds per retention period, each up to two rounds early and so never late. */
export const secretRoundsPerRetention = 48;

/** How often the peers are asked again for revisions that none of them had. */
export const askAgainMs = 30_000;
export const listTimeoutMs = 2_000;
/** The first read of a segment waits until the peer has checked all of it. */
export const readTimeoutMs = 60_000;
export const transferBytes = 256 * 1024;

/**
 * The scrub finds damage while a peer has a good copy. In each round it checks that no file is missing, and about so many
 * bytes of segments. After a larger segment it leaves out rounds.
 */
export const scrubRoundMs = 10_000;
export const scrubBytesPerRound = 4 * 1024 * 1024;
