// Bounds of the HTTP edge. What happens at each: headers and slow clients are cut off by Node with 431 or 408,
// further streams are refused by HTTP/2 flow control, further sockets of a client wait in its agent.

/** Request line and headers together (bytes). */
export const headerBytesMax = 16 * 1024;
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
/** Steps, two for a write, that a server's busy connections take together before timers and other clients have their turn. */
export const requestStepsPerRound = 256;
/** Connections of one client to one origin; each HTTP/1.1 watch holds one. */
export const clientSocketsMax = 512;
/** HTTP/2 connections of one client to one origin, each with as many requests as the server allows; more wait. */
export const connectionsPerOriginMax = 32;
/** Bytes of an answer that wait for their reader before the server is held back. */
export const unreadBytesMax = 1024 * 1024;
/** A connection that takes longer to open, while a request has given up waiting for it, is tried anew. */
export const openingPatienceMs = 2_000;
/** Until the head of a response has arrived, unless the request says otherwise. */
export const clientTimeoutMs = 60_000;
/** Idle client connections are closed before any server of ours would do it. */
export const clientIdleMs = 30_000;
/** A connection that left HTTP and is silent for so long is asked by TCP whether the other side still lives. */
export const streamKeepAliveMs = 30_000;
/** Handlers that run for one HTTP/2 connection, even for requests that the client has given up; further ones are refused. */
export const handlersPerSessionMax = 1_000;
/** Bytes of a response that wait for its client before its handler is told to wait. */
export const responseBytesMax = 128 * 1024;
/** How long an HTTP/2 stream with a complete response waits for the end of its request. Then it is reset with NO_ERROR. */
export const earlyResponseLingerMs = 250;
/** Between two looks at HTTP/1.1 requests that take too long. */
export const slowRequestsEveryMs = 5_000;

/** How long a server that stops leaves idle HTTP/1.1 connections open. */
export const idleCloseDelayMs = 500;
