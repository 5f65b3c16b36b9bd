// Limits of keelson-proxy.

/** Changes that arrive within this time of the first are batched into one write. */
export const batchMs = 5;
/** Initial backoff after a failed transaction; it doubles with each failure. */
export const retryBaseMs = 200;
export const retryMaxMs = 30_000;
/** A transaction of a whole large cluster takes seconds on a busy machine. */
export const writeTimeoutMs = 60_000;
/** Larger tables are checked without their elements, except at every `fullChecksEvery`-th check. */
export const comparedItemsMax = 5_000;
export const fullChecksEvery = 120;
/** After this many checks in a row were discarded, changes wait for the next, so that a busy node is checked too. */
export const discardedChecksMax = 2;
/** Session affinity sets that are preserved across a restart of the proxy; each may cost a run of nft. */
export const clientSetsKeptMax = 200;
/** Groups of conntrack entries deleted after one change; the others expire when their clients pause. */
export const flowsDeletedMax = 1_000;
/** Up to this many removed UDP endpoints have their flows deleted without a look at whether they have any. */
export const deletedUnlistedMax = 3;
/** Userspace mode: connections per address, session affinity entries per address, and concurrent UDP clients. */
export const connectionsMax = 10_000;
export const clientsMax = 65_536;
export const udpClientsMax = 4_096;
/** How many endpoints are tried for one connection, and how long each. */
export const endpointTriesMax = 3;
export const connectTimeoutMs = 2_000;
/** Idle timeout of a UDP client. */
export const udpIdleMs = 30_000;
/** A port that is taken is tried again after this time. */
export const listenRetryMs = 30_000;
/** Rules that could not be written for this long make the node unhealthy for load balancers. */
export const staleRulesMs = 60_000;
/** How long a kubelet waits for a pod to be drained, and how many such requests may wait at a time. */
export const departureMaxMs = 5_000;
export const departuresMax = 1_000;
/** Nodes whose proxies are asked about a terminating pod. In larger clusters the others are assumed to be as fast. */
export const peersAskedMax = 200;
/** A larger response of another proxy counts as empty. */
export const peerResponseBytesMax = 1024 * 1024;
