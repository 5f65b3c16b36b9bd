// How long the lifecycle commands wait.

/** Control planes join one at a time, and each copies the whole store. */
export const joinLockWaitMs = 15 * 60_000;
export const leaveLockWaitMs = 5 * 60_000;
export const lockPollMs = 500;
