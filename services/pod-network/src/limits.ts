// Limits and intervals of keelson-pod-network.

/**
 * The resync interval. The machine can change externally: routes vanish with their interface, and people edit tables.
 */
export const resyncMs = 10_000;
/** Interval of the check that the rules of host ports exist. It runs no program on a node without host ports. */
export const hostPortsResyncMs = 3_000;
/** Initial backoff after a failure; it doubles up to `resyncMs`. */
export const retryMinMs = 250;
/** Changes within this time are batched. */
export const batchMs = 20;
/** Interval of full rewrites of the table, needed because the periodic check does not compare set elements. */
export const rewriteMs = 10 * 60_000;
/** Interval of the check for new pod sandboxes while a NetworkPolicy exists. A new pod is closed until it is found. */
export const sandboxPollMs = 50;
/** Interval of the check whether the last stamp for a node has expired, while its fence waits for that. */
export const consentPollMs = 100;
/** Peers that one `wg set` changes, which keeps its arguments far below the kernel's limit. */
export const peersPerCommandMax = 200;
/** A CNI state file that stays empty this long is not being written. */
export const tornFileMs = 2_000;
