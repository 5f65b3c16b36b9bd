// Bounds of discovery, and of reading a whole cluster.

/** Requests that discovery, or a list of the whole cluster, has open at a time. */
export const requestsMax = 4;
/** Timeout of the discovery of one group version. An aggregated API that is down may hang. */
export const groupTimeoutMs = 10_000;
/** How long a distant or busy server may take for one page. An API server gives up after 60 s. */
export const answerTimeoutMs = 65_000;
/** The longest Retry-After that is waited for in full. */
export const retryAfterMaxSeconds = 300;
/** How often a list is tried while the server answers 429. */
export const throttledListsMax = 10;
