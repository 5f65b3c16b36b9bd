// Bounds of scheduling. Larger clusters are sampled rather than slowed down.

/** Below this many nodes, every node is evaluated. */
export const sampleNodesMin = 100;
/** Beyond this many nodes the sample stops growing, so the cost per pod is constant. */
export const sampleGrowsUntil = 5_000;
/** Preemption candidate nodes for one pod, unless the profile sets the number. */
export const preemptionCandidatesMax = 100;
/** Initial backoff of an unschedulable pod, doubled up to the maximum. */
export const podBackoffMinMs = 1_000;
export const podBackoffMaxMs = 10_000;
/** An unschedulable pod is retried after this long even without a relevant cluster event. */
export const unschedulableRetryMs = 300_000;
/** Highest score a plugin gives a node. */
export const nodeScoreMax = 100;
/** Stale heap entries tolerated, on top of one per queued pod, before the heaps are rebuilt. */
export const staleEntriesMax = 1_024;
/** Length of the node change log; a reader that falls further behind recomputes every slot. */
export const changesKeptMax = 65_536;
/** Equivalence classes whose per-node results are cached. */
export const podClassesMax = 256;
/** Distinct rejections cached per equivalence class; beyond this the class's cache is reset. */
export const rejectionsKeptMax = 10_000;
/** Cached topology keys, node groups and pod count queries. */
export const topologiesMax = 64;
export const groupsMax = 256;
export const countsMax = 1_024;
/** A pod is moved for utilization only if its new node ends up this much emptier than its old one was. */
export const utilizationGainMin = 0.1;
/** Devices tried in one search for a pod's claims on one node. */
export const allocationStepsMax = 10_000;
/** After this many nodes have reached that limit in one cycle, the other nodes are not searched. */
export const abandonedSearchesMax = 3;
/** The API's limits on the devices and on the pods of one resource claim. */
export const claimDevicesMax = 32;
export const claimConsumersMax = 256;
/** The API's limit on the alternatives in one `firstAvailable`. */
export const alternativesMax = 8;
/** How long after their allocation devices must meet their binding conditions, unless the profile sets the time. */
export const deviceBindingTimeoutMs = 600_000;
