// Limits and intervals of the controllers.

/** Pods created or deleted by one plan. */
export const burstReplicas = 500;
/**
 * Scaling down ranks every pod, so a very large ReplicaSet changes this share per plan to keep the cost per pod flat.
 */
export const burstFraction = 1 / 40;
/** From this many pods on, a ReplicaSet is planned from the pods that changed. */
export const censusPodsMin = 256;
/** Objects that a plan reads before it lets other work run. */
export const objectsPerYield = 2_000;
/** Quarantine before a pod whose node does not exist is deleted, counted from the pod's last update. */
export const orphanQuarantineMs = 40_000;
/** A pod status this recent may come from a kubelet whose node heartbeat is about to arrive. */
export const freshReportMs = 5_000;
/** Endpoints of one EndpointSlice. */
export const endpointsPerSlice = 100;
/** Addresses of one Endpoints object. */
export const endpointsMax = 1_000;
/** Maximum size of the revision history annotation. */
export const revisionHistoryBytesMax = 2_000;
/** Delay before rechecking something that can only be resolved by waiting. */
export const recheckMs = 1_000;
/** How often a NotReady node's plan rechecks the health of the other nodes. */
export const othersRecheckMs = 5_000;
/** How long a suspected node's kubelet has to answer. It tries every second. */
export const suspectAnswerMs = 2_000;
/** A fault is at least this old when the control plane acts on it: the time that witnesses wait, less their leeway. */
export const lossEvidenceMs = 3_000;
/** How long a fence stands at least: if witnesses miss a node that has just fallen silent, and in any other case. */
export const fencePatienceMs = { sudden: 300, otherwise: 10_000 } as const;
/** A node has just fallen silent if its Lease is younger: a renewal period, the witnesses' wait and a change of leader. */
export const suddenSilenceMaxMs = 25_000;
/** How long a running pod's node has to declare it as fenced, before the pod is told that it will not fail over. */
export const fenceDeclarationMs = 30_000;
/** How often a pod that cannot be fenced is considered for the default failover again. */
export const podFailoverRecheckMs = 60_000;
/** A node's Lease is overdue after this share of its duration: one and a half of the intervals between renewals. */
export const leaseOverdueShare = 3 / 8;
/** An evicted pod that does not terminate is dropped from disruptedPods after this long, as upstream. */
export const disruptionMs = 120_000;
/** How often a budget whose expected pod count is unknown is computed again. */
export const budgetRetryMs = 10_000;
/** Finished pods that a cluster keeps, as upstream's default `--terminated-pod-gc-threshold`. */
export const finishedPodsMax = 12_500;
/** How often that limit is checked at most. */
export const finishedPodsCheckMs = 20_000;
/** How often an object is checked whose owner has a kind that is not served. That can last forever. */
export const unknownKindRecheckMs = 60_000;
/** Node addresses in the status of one LoadBalancer Service. */
export const loadBalancerNodesMax = 32;
/** A Service that waits for an address gets its Event again, before the last one expires. */
export const pendingEventEveryMs = 1_800_000;

/** How long a node that is not ready has to unmount a volume before it is detached anyway, as upstream. */
export const forceDetachMs = 6 * 60_000;
/** How long a write without a response may still be applied, and the attach-detach controller's pause after one. */
export const lostWriteMs = 30_000;
export const lostWritePauseMs = 1_000;
/** From a namespace's deletionTimestamp to the deletion of its contents: upstream's 5 s, and the fraction that the timestamp drops. */
export const namespaceGraceMs = 6_000;
/** If that time is further ahead, a clock is wrong, and the contents are deleted at once. */
export const namespaceWaitMaxMs = 60_000;
/** How long a DeviceTaintRule must be unchanged before its status is written. */
export const taintRuleSettleMs = 5_000;
