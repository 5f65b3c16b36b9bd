// Bounds and set times of the controllers.

/** Pods created or deleted by one plan. */
export const burstReplicas = 500;
/** A plan of a ReplicaSet looks at all its pods: of a very large one it creates or deletes this share, so that a pod costs the same. */
export const burstShare = 1 / 40;
/** A pod of a node that is not there is removed after this much silence about it. */
export const orphanQuarantineMs = 40_000;
/** What was said of a pod this recently may come from the kubelet of a node that is only about to be heard again. */
export const freshReportMs = 5_000;
/** Endpoints of one EndpointSlice. */
export const endpointsPerSlice = 100;
/** Addresses of one Endpoints object. */
export const endpointsMax = 1_000;
/** Bytes that the annotation of former revisions may grow to. */
export const revisionHistoryBytesMax = 2_000;
/** Pause before a doubt that only time resolves is looked at again. */
export const recheckMs = 1_000;
/** A node that is not ready looks this often whether others are. */
export const othersRecheckMs = 5_000;
/** An eviction whose pod does not go is forgotten after this long, as upstream's. */
export const disruptionMs = 120_000;
