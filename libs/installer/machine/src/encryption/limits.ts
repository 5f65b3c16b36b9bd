// The intervals and limits of the exchange of encryption keys.

/** How often an agent compares its keys with those of the others, and looks for their requests. */
export const followEveryMs = 2_000;
/** While something is unfinished, the pause doubles between these for as long as nothing changes. */
export const waitingPauseMsMin = 250;
export const waitingPauseMsMax = 5_000;
/** After a rewrite that the API server refused for some Secrets. */
export const rewriteRetryMs = 10_000;
/** A request and its answers vanish after this, whatever becomes of the machine that asked. */
export const requestLifeSeconds = 60;
export const answerLimitMs = 30_000;
