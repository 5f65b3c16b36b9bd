// How long the lifecycle commands wait, and the pace and bounds of the exchange of generations.

/** Control planes join one at a time, and each copies the whole store. */
export const joinLockWaitMs = 15 * 60_000;
export const leaveLockWaitMs = 5 * 60_000;
export const lockPollMs = 500;

/** A restored control plane tells the former ones at every tick, so one that starts hears of it within its first round. */
export const exchangeTickMs = 500;
export const roundTicks = 3;
/** For old control planes that the backup does not name, or that come back with a new address. */
export const broadcastEveryTicks = 20;
/** Senders are not authenticated, so what they can add to any list is bounded. Further ones are ignored. */
export const peersMax = 64;
