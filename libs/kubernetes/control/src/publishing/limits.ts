// Intervals for reconciling a published Service.

/** Resync interval after a success. */
export const resyncMs = 15_000;
/** Retry interval after a failure. */
export const retryMs = 1_000;
/** How long shutdown waits for the endpoint to be removed. */
export const withdrawTimeoutMs = 1_500;
