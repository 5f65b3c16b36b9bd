// Limits and timeouts of the gRPC adapters. Server values follow etcd's defaults, so that its clients' keepalive
// settings work. Client values give quick reconnects and detect dead connections.

/** Allowed message size beyond the service's own request limit (etcd: 512 KiB). */
export const receiveHeadroomBytes = 512 * 1024;

/** The largest message that a client accepts: the maximum of a signed 32-bit length. */
export const receiveBytesMax = 0x7fff_ffff;

/** The server's keepalive interval for idle connections, and its timeout. */
export const serverKeepaliveMs = 2 * 60 * 60 * 1000;
export const serverKeepaliveTimeoutMs = 20_000;

/**
 * The client's keepalive interval while calls are open. Above etcd's minimum of 5 s, below which it sends
 * too_many_pings.
 */
export const clientKeepaliveMs = 6_000;
export const clientKeepaliveTimeoutMs = 3_000;

/** Timeout for connecting to a server: TCP, TLS and the first frame. */
export const connectTimeoutMs = 10_000;

/** Backoff between reconnection attempts. */
export const reconnectBackoffMinMs = 50;
export const reconnectBackoffMaxMs = 500;

/** Received messages buffered for a reader before the transport is paused. */
export const inboxMessagesMax = 64;

/** Time a new connection has for its TLS handshake, to show which protocol it speaks, and to send its preface. */
export const prefaceTimeoutMs = 10_000;

/** Time a peer has to close its side after the last frame. */
export const lingerMs = 1_000;

/** Running handlers per connection, including those of cancelled calls; further calls are refused. */
export const runningCallsMax = 20_000;

/** Buffers of one listener for request messages that have not fully arrived. */
export const partialRequestBytesMax = 256 * 1024 * 1024;

/** Bytes a response stream may hold unsent before its handler is told to wait. */
export const streamBufferBytesMax = 256 * 1024;

/** Bytes that all streams of a connection may hold unsent before it counts as congested. */
export const connectionBufferBytesMax = 128 * 1024 * 1024;

/** Certificates checked in a client's chain. */
export const chainLengthMax = 10;

/**
 * Steps (two per call) that a server's busy connections share per round, before timers, peers and other clients run.
 */
export const callStepsPerRound = 512;
/** Steps that one connection may take in a round, however many are busy. */
export const roundShareMin = 16;

/** A connection that arrives within this time after a client was sent away may be its reconnection. */
export const reconnectWithinMs = 1_000;
/** The longest wait of one held connection. gRPC clients give up an attempt to connect after 20 s. */
export const heldConnectionMaxMs = 15_000;
/** More than a client's preface and settings. A held connection that has sent more contains a call. */
export const heldBytesMax = 128;
/** How often held connections are checked for their release. */
export const heldPollMs = 100;
