// Limits of a test cluster's host.

export const nodesMax = 1_000;
/** As in etcd and keelson-store. */
export const valueBytesMax = 1.5 * 1024 ** 2;
/** All revisions stay in memory. Beyond this, writes are rejected. */
export const historyBytesMax = 1024 ** 3;
/** The memory that a revision takes beside its value. */
export const revisionBytes = 1024;
/** For a start, or for the watch cache to catch up. It stretches on a busy machine. */
export const waitMs = 30_000;
export const pollMs = 10;
/** The start is over when nothing was written for this long, or after `quietRoundsMax` such periods. */
export const quietMs = 40;
export const quietRoundsMax = 25;
export const certificateValidMs = 365 * 24 * 3_600_000;
