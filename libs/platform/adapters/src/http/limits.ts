// Limits of the HTTP servers and clients. Node rejects oversized headers with 431 and slow clients with 408, HTTP/2
// refuses excess streams, and a client's excess requests queue in its agent.

/** Request line and headers together (bytes). */
export const headerBytesMax = 16 * 1024;
/** The same for the API server and the kubelet, as upstream. A label selector can be this long. */
export const apiHeaderBytesMax = 1024 * 1024;
/** A response's status line and headers together (bytes). Go allows 10 MiB, on which Node's parser spends seconds. */
export const responseHeaderBytesMax = 1024 * 1024;
/** Requests that a client makes for one URL while it follows redirects, as in Go. */
export const redirectsMax = 10;
/** Time to complete a TLS handshake. */
export const handshakeTimeoutMs = 10_000;
/** Time from the first byte of a request to the end of its headers. */
export const headersTimeoutMs = 10_000;
/** Time from the first byte of a request to the end of its body; responses may last for hours. */
export const requestTimeoutMs = 60_000;
/** Idle HTTP/1.1 connections are closed after this. */
export const keepAliveTimeoutMs = 90_000;
/** Concurrent requests on one HTTP/2 connection. */
export const streamsPerSessionMax = 250;
/**
 * Steps (two per write request) that a server's busy connections share per round, before timers and other clients run.
 */
export const requestStepsPerRound = 256;
/** Connections of one client to one origin; each HTTP/1.1 watch holds one. */
export const clientSocketsMax = 512;
/** HTTP/2 connections of one client to one origin, each with as many requests as the server allows; more wait. */
export const connectionsPerOriginMax = 32;
/** Unread response bytes that are buffered before back-pressure is applied to the server. */
export const unreadBytesMax = 1024 * 1024;
/** If a request times out on a connection that has been opening for longer than this, the connection is replaced. */
export const openingTimeoutMs = 2_000;
/** Default timeout until the response headers arrive. */
export const clientTimeoutMs = 60_000;
/** Idle client connections are closed before any server of ours would do it. */
export const clientIdleMs = 30_000;
/** Idle time before TCP keepalive probes start on a long-lived connection. */
export const streamKeepAliveMs = 30_000;
/** Running handlers per HTTP/2 connection, including those of cancelled requests; further requests are refused. */
export const handlersPerSessionMax = 1_000;
/** Bytes of a response that wait for its client before its handler is told to wait. */
export const responseBytesMax = 128 * 1024;
/** How long an HTTP/2 stream with a complete response waits for the end of its request. Then it is reset with NO_ERROR. */
export const earlyResponseLingerMs = 250;
/** How long the rest of a malformed HTTP/1.1 request is read and discarded, so that its client can get the response. */
export const malformedRequestLingerMs = 2_000;
/** Interval of the check for HTTP/1.1 requests that exceed their timeouts. */
export const slowRequestsEveryMs = 5_000;

/** How long a server that stops leaves idle HTTP/1.1 connections open. */
export const idleCloseDelayMs = 500;
/** How long a client that was told to leave can still open HTTP/2 streams, if it does not acknowledge that. */
export const goawayAckTimeoutMs = 1_000;
