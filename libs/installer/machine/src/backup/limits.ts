// Timing and disk space of scheduled backups.

/** The default schedule covers two days. */
export const defaultEveryMs = 12 * 3_600_000;
export const defaultKeep = 4;
/**
 * What a backup must leave free on the store's disk: room for this many more of its size, and at least `bytesMin`. It is never
 * more than `shareMax` of the disk, which is the kubelet's highest threshold for eviction.
 */
export const diskReserve = { backups: 10, bytesMin: 512 * 2 ** 20, shareMax: 0.15 } as const;
/** How often an agent looks for stores that restores have left, and how long it waits after it could not encrypt one. */
export const previousStorePollMs = 10_000;
export const previousStoreRetryMs = 3_600_000;
export const backupEveryMsMin = 60_000;
/** How often an agent reads the schedule, and renews its claim while its backup runs. */
export const pollMs = 10_000;
/** A claim that was not renewed for this long belongs to a machine that is gone. */
export const claimLifeMs = 120_000;
/** After a failure, unless the interval is shorter. */
export const retryMs = 300_000;
/** A backup that takes longer is stopped and counts as failed. */
export const runLimitMs = 2 * 3_600_000;
/** For a stopped backup to abort its upload, before it is killed. */
export const cleanUpLimitMs = 10_000;
/** A store that is starting or electing a leader is not worth a warning. */
export const silentPollsMax = 3;
export const messageCharsMax = 1000;
