// Limits of the proxy's monitoring of other nodes. The detector's own are in @keelson/reachability.

/** Endpoints on a silent node that get a TCP connection attempt, besides its proxy and its kubelet. */
export const connectedEndpointsMax = 2;
/** After the kubelet's port is refused, the attempts that began with it get this long to be refused too. */
export const refusalWaitMs = 200;
/** Requests that may wait for the next report at a time; further ones get the current report at once. */
export const reportWaitersMax = 32;
/** A verdict is announced after a random delay of up to this for each node, so the cluster writes ten Events a second. */
export const announceDelayMsPerNode = 100;
/** A longer silence during a hold-down is a new outage. It becomes a problem by itself, which ends when the node answers. */
export const relapseMsMax = 8_000;
/** The shortest time between two writes of the state file. */
export const saveEveryMs = 1_000;

/** Other nodes that are asked whether they miss an unreachable node too. */
export const witnessesMax = 8;
/** The pause between two such questions, and the time for an answer. */
export const witnessPauseMs = 1_000;
export const witnessTimeoutMs = 2_000;

/**
 * The silence after which a witness reports a node to the control plane. With the 2 s that its kubelet then has to answer,
 * an outage of up to 5 s replaces no pod.
 */
export const reportAfterMs = 4_000;

/** Connections outlast a silence of 5 s, with time for ARP to recover after it. */
export const resetAfterMsDefault = 8_000;
/** A node is unreachable after 2 s, and then needs a moment to show that its traffic still flows. */
export const resetAfterMsMin = 3_000;
/**
 * Connections to the API's Service are reset this early. Its clients reconnect without harm, and client-go's leader election
 * would otherwise wait for its request while the lost leader's Lease is already free.
 */
export const resetApiAfterMs = resetAfterMsMin;
/**
 * The silence after which the traffic from a node is observed, unless a short time until the reset leaves no room. It is two
 * rounds after the verdict, so that writing that table does not delay the rules and the conntrack cleanup, for which clients wait.
 */
export const observeAfterMs = 2_400;
/** How often the own addresses of a silent node get a TCP connection attempt. */
export const hostProbeEveryMs = 1_000;
/** Connections to one node that are reset; further ones are left to their own timeouts. */
export const resetConnectionsMax = 65_536;
/** The pause after each challenge of a socket. A challenge or its answer can be lost, and kernels limit their rate. */
export const challengePausesMs: readonly number[] = [1_000, 1_000, 2_000, 2_000, 4_000, 8_000, 2_000];
/** Challenges that are sent in one turn of the event loop. They fit into a socket's default send buffer. */
export const challengeBatchMax = 128;
/** The pause after a failure of `nft` or `conntrack`. */
export const resetRetryMs = 2_000;
