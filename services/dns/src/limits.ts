// Limits of the DNS server, each with what happens when it is reached.

/** Forwarded queries in flight; further ones get SERVFAIL at once. */
export const forwardedQueriesMax = 1_000;
/** Timeout of one upstream server, after which the next is tried. */
export const serverTimeoutMs = 2_000;
/** Upstream servers tried for one query before it gets SERVFAIL. */
export const attemptsMax = 3;
/** Upstream servers that can be configured. */
export const serversMax = 15;
/** How often resolv.conf is read again. */
export const resolvConfAgeMs = 10_000;
/** How long queries are still served after the endpoint is withdrawn at shutdown. */
export const drainMs = 500;
/** TCP connections; further ones are closed. */
export const streamClientsMax = 1_000;
/** Idle timeout of a TCP connection. */
export const idleClientMs = 10_000;
/** Attempts to find a port that is free for both UDP and TCP, with `--port 0`. */
export const portTriesMax = 10;
/** How long a query from an unknown address waits for a Node or pod with that address. Then it gets no answer. */
export const holdMs = 3_000;
/** Queries and connections that wait so; further ones get no answer. */
export const heldClientsMax = 500;
/** Client addresses whose verdict is cached, and for how long; others are looked up for each query. */
export const verdictsMax = 50_000;
export const verdictMs = 10_000;
/** Ignored clients are logged at most this often. */
export const refusalLogEveryMs = 60_000;
