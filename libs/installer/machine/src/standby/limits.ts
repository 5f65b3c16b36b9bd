// The pace and the bounds of a standby's checks.

/** A takeover needs free space of this many times the store's directory. */
export const takeoverSpaceFactor = 3;
/** The agent repeats the checks this often, and sooner while one has not passed. */
export const checkEveryMs = 30_000;
export const checkAgainMs = 10_000;
/** The checks read every object. With a large store, the pause is this many times as long as they took. */
export const pausePerCheckTime = 10;
export const probesAtOnceMax = 64;
/** One message names at most this many machines or settings. */
export const namesMax = 10;
