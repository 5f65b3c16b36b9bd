// Limits of a plan, and what it assumes about time. All durations are on the virtual clock.

/** Objects that are copied, unless the caller sets another limit. A larger cluster is rejected. */
export const objectsMax = 500_000;
/** Writes until a copy is at rest, before and after the change. Then it stops, and the report says that it is incomplete. */
export const writesBeforeMax = 5_000;
export const writesAfterMax = 100_000;
/** Each copied object adds this many to both. */
export const writesPerObject = 10;
/** Simulations with different choices of the scheduler, and the objects and writes that they may take together. */
export const runsDefault = 5;
export const runsMax = 100;
export const repeatedWorkMax = 10_000;

/** The cluster is at rest when nothing has happened for this long: more than a Job's longest backoff. */
export const quietMs = 400_000;
/** Delays in objects, such as tolerationSeconds, extend that time up to this. */
export const quietMsMax = 2 * 3_600_000;
/** A cluster that is still changing after this time is reported as it is then. */
export const horizonMs = 7 * 24 * 3_600_000;

/** From a write to its watch event. Writes within this time are seen together. */
export const watchDelayMs = 5;
/** Between two objects that kubectl applies. */
export const writeIntervalMs = 20;
/** In a random order of scheduling: the delay of a workload's first pods, and the further one of each pod. */
export const schedulingDelayMsMax = { workload: 1_000, pod: 300 } as const;
/** The evictions of a drain arrive at random within this time, so a pod may be replaced before the next is evicted. */
export const evictionSpreadMs = 40;
/** Between two attempts of `kubectl drain` to evict a pod. */
export const evictionRetryMs = 5_000;
/** From the loss of a node to its status Unknown: the default of --node-monitor-grace-period. */
export const nodeGraceMs = 50_000;
/** The same where other nodes confirm the loss. */
export const confirmedLossMs = 6_000;
/** How long a pod takes to become ready, without the initial delay of its probes, and to stop. */
export const podStartMs = 2_000;
export const podStopMs = 1_000;
/** How often a pod that waits for a ConfigMap, a Secret or a volume is tried again. */
export const podRetryMs = 10_000;
/** A copied pod that is older than this and not ready is failing; a younger one may be starting. */
export const startingMsMax = 300_000;
/** A shorter gap in a Service's endpoints is an artefact of updating its slices one by one. */
export const outageMsMin = 100;
/** Characters of a changed field's value in the report. */
export const valueCharsMax = 200;
/** Characters of the consequence that the verdict line quotes. */
export const verdictCharsMax = 240;
/** Names in one sentence of the report; the others are counted. */
export const namesMax = 5;
/** Secrets that are read to find a key that their managed fields do not name. The keys of further ones are not known. */
export const secretReadsMax = 200;
/** The copy keeps this many characters of each value of a ConfigMap, in which the names of Services are looked for. */
export const configValueCharsMax = 16_384;
/** States in which a Service has just lost its last endpoint, and that are searched for what depends on it. */
export const passingStatesMax = 3;
/** A hook that has not ended after this time is stuck. */
export const hookWaitMsMax = 120_000;

/** How often a node autoscaler looks for pods without a node, and how long a cloud takes to start one. */
export const autoscalerScanMs = 10_000;
export const nodeProvisionMs = 120_000;
/** The stand-in for a node autoscaler adds no more nodes than this, and makes up none with more cores. */
export const addedNodesMax = 50;
export const provisionedCoresMax = 192;

/** Attempts of a request that fails. The second follows at once, and then the pause doubles from the first value to the second. */
export const requestAttemptsMax = 6;
export const requestBackoff = { firstMs: 200, maxMs: 10_000 } as const;

/** The report has at most this many changed lines of a value. */
export const changedLinesMax = 40;
/** If more lines than this were removed or added, the whole value is shown as replaced. */
export const lineEditsMax = 2_000;

/** A longer wait is not harmless: for a broken pod to leave its Services, and for any other probe, stop or step of a rollout. */
export const unreadyDelaySecondsMax = 120;
export const delaySecondsMax = 900;

/** A claim never shrinks again. Growth by more than this factor is probably a wrong unit, and is not harmless. */
export const claimGrowthMax = 100;

/** A plan renders the charts of this many applications. Charts can contain applications without end. */
export const renderedApplicationsMax = 2_000;
