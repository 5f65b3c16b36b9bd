// Limits and intervals of API aggregation.

/** Maximum number of aggregated API server addresses with pooled connections. */
export const remoteOriginsMax = 64;
/** Maximum pending requests per aggregated API; further ones are rejected. */
export const remoteWaitsMax = 100;
/** Size limit (bytes) and timeout of an aggregated API server's discovery response. */
export const discoveryBytesMax = 8 * 1024 * 1024;
export const discoveryTimeoutMs = 5_000;
/** Interval between availability checks of an available and of an unavailable server. */
export const availableRecheckMs = 30_000;
export const unavailableRecheckMs = 5_000;
/** How long a local APIService remains after its last kind was removed. */
export const localApiGraceMs = 10_000;
/** Interval for checking whether the published CAs have changed. */
export const caPublishIntervalMs = 10_000;
