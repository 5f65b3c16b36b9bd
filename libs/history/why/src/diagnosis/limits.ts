// Limits on the work of one diagnosis, and the durations by which it judges a pod.

/** Problems of one answer for which a cause is looked for. Further ones are reported without. */
export const diagnosesMax = 12;
export const suspectsMax = 5;

/**
 * For one dependency: rows of the index that are examined, and the latest changes by users and by components that are
 * read.
 */
export const dependencyRowsMax = 50_000;
export const userChangesMax = 100;
export const componentChangesMax = 20;
/** The latest commands that are taken back to see what difference they made. */
export const undoneCommandsMax = 40;
/** Objects of one kind that a decision may need. With more, a decision is not made again. */
export const listedObjectsMax = 2_000;

/** The gets and lists with which the model examines one object, and how often it may ask for more. */
export const modelReadsMax = 1_000;
export const modelRoundsMax = 40;
/** The length of the line of a log that a caller may quote. */
export const saidLengthMax = 2_000;

/** ConfigMaps and Secrets of one pod, Services that it may call, and other workloads that compete with it. */
export const referencesMax = 40;
export const upstreamsMax = 8;
export const neighborsMax = 40;
/** The workloads behind one Service whose changes are read. */
export const serversMax = 3;
/** Characters of a pod's settings that are searched for the names of Services. */
export const settingsLengthMax = 256 * 1024;

/** Names of earlier pods that are examined, changes of each, and the pods whose changes are read. */
export const podNamesMax = 256;
export const podRowsMax = 5_000;
export const pastPodsMax = 16;

/** A pod has worked once it was ready for this long. */
export const settledMs = 10_000;
/** A pod is in a loop once it has been ready for about the same time this often in a row. */
export const loopPeriodsMin = 3;
/** A failure after this long is a new one. It is the time after which a kubelet resets its restart backoff. */
export const stableMs = 10 * 60_000;

/** The distinct problems that `why` reports for one object, and how deep it goes. */
export const findingsPerObjectMax = 4;
export const findingDepthMax = 16;
/** The problems in one answer. One that several others follow from counts each time. */
export const findingsMax = 200;
