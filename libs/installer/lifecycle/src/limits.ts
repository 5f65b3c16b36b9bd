// How long the lifecycle commands wait, and the pace and bounds of the exchange of generations.

/** Control planes join one at a time, and each copies the whole store. */
export const joinLockWaitMs = 15 * 60_000;
export const leaveLockWaitMs = 5 * 60_000;
export const lockPollMs = 500;

/** A restored control plane tells the former ones at every tick, so one that starts hears of it within its first round. */
export const exchangeTickMs = 500;
export const roundTicks = 3;
/** For old control planes that the backup does not name, or that come back with a new address, and for silent Nodes. */
export const broadcastEveryTicks = 20;
/** Senders are not authenticated, so what they can add to any list is bounded. Further ones are ignored. */
export const peersMax = 64;

/** Longer than the lease of a coordinator that was interrupted. */
export const rolloutLockWaitMs = 45_000;
/** A machine's job waits this long for the cluster lock, whose holder may have died. */
export const jobLockWaitMs = 60_000;
/**
 * The coordinator waits this long for one machine's job. On a busy machine, a start that makes no progress times out after
 * 30 minutes, and its rollback can take as long again. `--min-ready` adds up to ten.
 */
export const jobLimitMs = 75 * 60_000;
/** It gives up earlier on a machine that has not answered for this long. */
export const silenceLimitMs = 20 * 60_000;
/** A job that was interrupted, or whose request was lost, is started again. */
export const jobAttemptsMax = 3;
export const rolloutPollMs = 1_000;
export const stillWaitingMs = 15_000;
export const inspectedAtOnceMax = 16;
/** In one message. */
export const namedMachinesMax = 20;
