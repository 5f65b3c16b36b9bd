// The bounds of the model, and the times after which it calls a state a problem.

/** Owner references are followed this far up. */
export const ownerDepthMax = 4;
/** Needs are followed this far down. What lies deeper is reported as not known. */
export const needDepthMax = 48;
/** A problem names this many related objects as its causes, such as groups of pods. */
export const causesMax = 4;
/** The first this many entries of a GitOps application's inventory are examined. */
export const inventoryMax = 500;
/** This many kinds of its own API group are read to find what a custom object owns. */
export const relatedKindsMax = 12;
/** `strip` keeps the references in a custom object's spec down to this depth. They only link problems. */
export const referenceDepthMax = 16;
/** A quoted message or log line is cut to this many characters. */
export const quoteLengthMax = 1_000;
/** A generated name keeps this much of its owner's name. */
export const keptNameLength = 58;

/** The caller's clock may be this far behind the cluster's. */
export const clockSkewMaxMs = 300_000;
/** A scheduler that holds no Lease has this long to look at a pod. */
export const leaselessGraceMs = 5_000;
/** A pod that reports no error counts as starting for this long. */
export const startGraceMs = 120_000;
/** A scheduler or controller that has not reacted for this long is suspected to have stopped. */
export const reactionGraceMs = 30_000;
/** A pod for which an autoscaler adds a node may wait this long. */
export const scaleUpGraceMs = 600_000;
/** A custom object may say for this long that its controller is at work. */
export const reconcileGraceMs = 1_800_000;
/** A warning that has not recurred for this long has stopped. controller-runtime retries after at most 1,000 s. */
export const warningGapMaxMs = 1_200_000;
/** A run that failed and ended this long ago is over, unless it is the latest of a series. */
export const overAfterMs = 86_400_000;
/** A problem that has lasted this long is chronic, and ranks below newer ones. */
export const chronicAfterMs = 7 * 86_400_000;
/** A deletion counts as stuck this long after its grace period has ended. */
export const deletionGraceMs = 60_000;
/** A container that runs again after failing counts as recovered after this long at the latest. */
export const relapseWindowMaxMs = 3_600_000;
/** Containers of this many workloads that end within this time of one another have ended together. A shutdown takes 90 s. */
export const sharedEndWorkloadsMin = 3;
export const sameEndMs = 120_000;
/** A container that has run for this long was in no loop of restarts. */
export const settledRunMs = 600_000;
/** An evicted pod belongs to the present for this long. */
export const evictionWindowMs = 600_000;
/** A change is offered as a trace of a problem if it was made at most this long before the problem began. */
export const traceWindowMs = 3_600_000;
/** A trace names this many changed fields. */
export const tracedFieldsMax = 6;

/** Only this much of a variable, an argument or a ConfigMap's value is kept and searched for addresses. */
export const settingLengthMax = 16_384;
/** The first this many addresses in a pod's settings are followed. */
export const addressesMax = 64;
/** A failed call is reported for the callers of its caller, up to this many calls away. */
export const callDepthMax = 8;

/** `logsWorthReading` returns this many logs. Those of failing containers come first, so the rest are of ready pods. */
export const logsMax = 64;
/** The last lines and the bytes that are asked for, and read, of each log. */
export const logLinesMax = 200;
export const logBytesMax = 262_144;
/** The rest of a longer log line is not read. */
export const logLineLengthMax = 2_000;
/** In the log of a ready pod, an error counts if it occurs this often, and if the last one is this recent. */
export const repeatedErrorsMin = 3;
export const recentErrorMs = 120_000;
