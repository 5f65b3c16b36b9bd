// Limits of the proxy's monitoring of other nodes. The detector's own are in @keelson/reachability.

/** Endpoints on a silent node that get a TCP connection attempt, besides its proxy's health port. */
export const connectedEndpointsMax = 2;
/** Requests that may wait for the next report at a time; further ones get the current report at once. */
export const reportWaitersMax = 32;
/** A verdict is announced after a random delay of up to this for each node, so the cluster writes ten Events a second. */
export const announceDelayMsPerNode = 100;
/** The shortest time between two writes of the state file. */
export const saveEveryMs = 1_000;
