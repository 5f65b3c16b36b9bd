// Limits of the proxy's backend connections.

/** Idle connections kept per server; further ones are closed after their request. */
export const idleServerConnectionsMax = 64;
/** Idle connections are closed after this. */
export const idleServerConnectionMs = 30_000;
