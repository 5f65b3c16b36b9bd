// Timeouts and backoff of the client-side load balancer, in milliseconds.

/** A member with pending calls and no response for this long gets no further calls until it responds. */
export const silentMs = 400;
/** A read that has waited this long is also sent to another member. */
export const hedgeDelayMs = 500;
/** The backoff before a failed member is probed. It doubles with each failure. */
export const retryMinMs = 100;
export const retryMaxMs = 5_000;
/** Timeout of a health probe. */
export const probeTimeoutMs = 1_000;
/** The interval of DNS lookups, and the shorter one while a member is failing. */
export const namesKeptMs = 60_000;
export const namesRetryMs = 2_000;
