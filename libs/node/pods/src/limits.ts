// Limits and intervals of the pod lifecycle, matching upstream's kubelet.

/** Initial CrashLoopBackOff delay, applied from the second restart and doubled up to the maximum. */
export const crashBackoffMinMs = 10_000;
export const crashBackoffMaxMs = 300_000;
/** The backoff resets once a container has run for this long. */
export const crashBackoffResetMs = 600_000;
/** Backoff between image pull attempts. */
export const pullBackoffMinMs = 10_000;
export const pullBackoffMaxMs = 300_000;
/** A failed pull is shown as ErrImagePull for this long, then as ImagePullBackOff. */
export const pullErrorShownMs = 2_000;
/** Backoff between attempts to create a sandbox or a container. */
export const setupRetryMinMs = 1_000;
export const setupRetryMaxMs = 60_000;
/** Retry interval of a deferred in-place resize. */
export const resizeRetryMs = 10_000;
/** Exited containers kept in addition to the newest, per container name. They provide `lastState`. */
export const deadContainersKept = 1;
/** Longest stored log line. Runtimes split lines at 16 KiB by default. */
export const logLineBytesMax = 4 * 1024 * 1024;
/** Default of terminationGracePeriodSeconds. */
export const gracePeriodDefaultSeconds = 30;
/** Bytes read from a container's termination message file. */
export const terminationFileBytesMax = 4_096;
/** Limits on the log tail used for FallbackToLogsOnError. */
export const terminationLogLinesMax = 80;
export const terminationLogBytesMax = 2_048;
/** Total size of the termination messages of a pod's containers. */
export const terminationMessagesBytesMax = 12_288;
