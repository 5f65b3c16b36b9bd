// Limits of the reverse proxy.

/** Request line and headers together (bytes), as nginx's four buffers of 8 KiB; a larger request gets 431. */
export const requestHeaderBytesMax = 32 * 1024;
/** How long a request body may make no progress, or a client may read nothing of a response, before the exchange ends. */
export const stallTimeoutMs = 60_000;
/** Idle connections kept per server; further ones are closed after their request. */
export const idleServerConnectionsMax = 64;
/** Idle connections are closed after this. */
export const idleServerConnectionMs = 30_000;
/** Requests on one HTTP/2 connection to a server, unless the server allows fewer; further ones get another connection. */
export const streamsPerConnectionMax = 100;
/** Such a connection is replaced after this many requests, long before its stream IDs run out. */
export const requestsPerConnectionMax = 1_000_000;
/** The memory of such a connection (MB), and its receive window. Both leave room for every stream's 64 KiB. */
export const connectionMemoryMbMax = 64;
export const connectionWindowBytes = 8 * 1024 * 1024;
/** A request that an HTTP/2 server has refused is sent again only if no more than this of its body has been read. */
export const replayedBodyBytesMax = 64 * 1024;
