// Limits of outgoing connections.

/** Time for one of a host's addresses before the next is tried. Node's default of 250 ms gives up on distant servers. */
export const addressAttemptMs = 2_000;
/** Time to connect to a proxy and for it to connect to the server. */
export const tunnelTimeoutMs = 30_000;
/** A proxy's response to CONNECT (bytes). */
export const tunnelHeadBytesMax = 64 * 1024;
/** Parsed TLS credentials that are kept; the oldest are parsed again when they are needed. */
export const secureContextsMax = 64;
