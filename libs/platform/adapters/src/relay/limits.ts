// Limits of the reverse proxy.

/** Request line and headers together (bytes), as nginx's four buffers of 8 KiB; a larger request gets 431. */
export const requestHeaderBytesMax = 32 * 1024;
/** How long a request body may make no progress, or a client may read nothing of a response, before the exchange ends. */
export const stallTimeoutMs = 60_000;
/** Idle connections kept per server; further ones are closed after their request. */
export const idleServerConnectionsMax = 64;
/** Idle connections are closed after this. */
export const idleServerConnectionMs = 30_000;
