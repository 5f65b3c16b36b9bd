// Limits of the store client. After `callBudgetMs` a call fails with a retryable error.

/** Total time for one read or write over all attempts. */
export const callBudgetMs = 15_000;
/** One attempt on one endpoint. */
export const attemptMs = 4_000;
/** Pause between attempts once every endpoint was tried; grows by doubling. */
export const backoffMinMs = 20;
export const backoffMaxMs = 400;
/** Interval between progress requests. */
export const progressEveryMs = 100;
/** After this long without a response, the member's port is probed; twice, since a packet may be lost. */
export const silentMs = 300;
export const probeMs = [100, 200] as const;
