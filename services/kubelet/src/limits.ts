// Limits and intervals of the kubelet.

/** Relist intervals with and without a working event stream. */
export const relistWithEventsMs = 30_000;
export const relistWithoutEventsMs = 1_000;
/** Wait before the runtime's event stream is opened again. */
export const eventStreamRetryMs = 5_000;
/** The same for a runtime that has no events. It logs every call as an error, but may be upgraded under a running kubelet. */
export const eventStreamUnsupportedRetryMs = 600_000;
/** An event stream that has not failed within this time is considered working. */
export const eventStreamSettledMs = 1_000;
/** Timeout of ordinary calls to the runtime. */
export const runtimeCallTimeoutMs = 120_000;
export const sandboxCallTimeoutMs = 240_000;
/** Timeout of a call that sets a running container's CPUs. The start of a container with exclusive CPUs waits for those. */
export const cpusetCallTimeoutMs = 5_000;
/** The number of such calls at a time. */
export const cpusetCallsMax = 8;
export const pullCallTimeoutMs = 1_800_000;
/** Added to a container's grace period for the timeout of the stop call. */
export const stopCallMarginMs = 120_000;
/** Polling interval of the static pod directory. */
export const manifestsEveryMs = 2_000;
/** Maximum number and size of static pod manifests. */
export const manifestsMax = 256;
export const manifestBytesMax = 1024 * 1024;
/** How long usage stats are cached. */
export const usageFreshMs = 5_000;
/** Interval between checks of the eviction thresholds. */
export const pressureEveryMs = 10_000;
/** Timeout for measuring one pod's logs and emptyDir volumes. */
export const diskUsageTimeoutMs = 120_000;
/** Interval of image garbage collection, and the minimum age of a collected image. */
export const imagesEveryMs = 300_000;
export const imageAgeMinMs = 120_000;
/** Interval between checks for logs to rotate. */
export const logsEveryMs = 10_000;
/** Interval between checks for containers whose log link must be made or removed. */
export const logLinksEveryMs = 500;
/** Maximum number of parallel image pulls. */
export const parallelPullsMax = 8;
/** Pods that do runtime work at the same time. */
export const podsAtWorkMax = 32;
/** Wait after a write to the API failed. */
export const apiRetryMinMs = 200;
export const apiRetryMaxMs = 5_000;
/** A newly registered node checks for its pod CIDR and network readiness at this interval, for `newNodeMs`. */
export const newNodePollMs = 1_000;
export const newNodeMs = 30_000;
/** The node's status is written at this interval even if it is unchanged. */
export const nodeStatusReportMs = 300_000;
/** Wait between attempts to reach the runtime at the start. */
export const runtimeRetryMs = 500;
/** Cache lifetimes and size for the kubelet API's authentication and authorization results. */
export const accessAllowedTtlMs = 120_000;
export const accessDeniedTtlMs = 10_000;
export const accessCacheMax = 1_000;
/** Retry interval for a port that is in use. */
export const plainPortRetryMs = 5_000;
/** Polling interval when following a log file. */
export const logPollMs = 250;
/** A log file is read in pieces of at most this many bytes. */
export const logReadBytesMax = 64 * 1024;
/** Requests of one probe that follows redirects. */
export const probeRedirectsMax = 10;
/** Characters of a probe's output that are shown. */
export const probeOutputMax = 1_024;
/** How long a transitional pod status is held back, in case a newer one follows. */
export const transitionalStatusMs = 250;
/** Images named in the node's status. */
export const nodeImagesMax = 50;
/** Minimum time between the stop signal and SIGKILL, whatever the grace period and however long the preStop hook took. */
export const graceMinSeconds = 2;
/** A postStart hook that takes longer has failed. Upstream has no limit; this one only ends calls that hang. */
export const hookTimeoutMs = 86_400_000;
/** Retry interval after a failed read of a ConfigMap or Secret. */
export const objectRetryMs = 2_000;
/** Retry interval after a failed update of a volume's files. */
export const volumeRetryMs = 30_000;
/** Polling interval for what a new pod's volumes are waiting for; nodes are not allowed to watch claims. */
export const volumeWaitMs = 5_000;
/** A file server that takes longer to answer counts as hung: a container does not start, and an unmount is not waited for. */
export const fileServerTimeoutMs = 15_000;
/** These limit one attempt to mount an NFS export, and the wait before the next. */
export const nfsMount = { timeoutMs: 60_000, retryMinMs: 2_000, retryMaxMs: 120_000 } as const;
/** Maximum jitter by which a token is refreshed early. */
export const tokenJitterMs = 10_000;
/** Bytes read from the end of a log for a termination message, allowing for each line's CRI prefix. */
export const terminationLogReadBytes = 16 * 1024;
/** Interval between cleanups of orphaned pod directories. */
export const orphanedDirectoriesPollMs = 60_000;
/** Interval between cleanups of orphaned pod cgroups. */
export const podCgroupsEveryMs = 15_000;
/** Interval between updates of `kubepods` and the QoS cgroups. */
export const nodeCgroupsEveryMs = 15_000;
/** How often a node shutdown checks whether pods have stopped. */
export const shutdownPollMs = 100;
/** How long a node shutdown waits at its end for the pods' last statuses and the unmounting of their volumes. */
export const shutdownCleanupMs = 5_000;
/** Timeout for asking systemd whether the host is shutting down. */
export const systemStateTimeoutMs = 5_000;
/** Interval between checks for local volumes whose data must be deleted. */
export const localVolumePauseMs = 1_000;
/** Interval between checks whether the kept data of deleted local volumes has expired. */
export const keptVolumesEveryMs = 15_000;
/** Deleted local volumes whose data a node keeps; beyond it the oldest is given up. Each takes 41 bytes of the Node. */
export const keptVolumesMax = 500;
/** The local address of the node's proxy. */
export const proxyAddress = "127.0.0.1:10249";
/** Longest delay of a deleted pod's stop while it still receives traffic; also capped at half its grace period. */
export const lastClientsMaxMs = 5_000;
/** Time allowed for requests that arrived just before the proxy rules changed. */
export const lastAnswersMs = 500;
/** How often pod admission polls for the node's first status. */
export const nodeStatusPollMs = 100;
/** Polling interval for a signed certificate, and the delay before a rejected request is repeated. */
export const certificateLookMs = 1_000;
export const certificateRetryMs = 5_000;
/** Longest interval between checks of a certificate or token, since the wall clock can jump. */
export const renewalLookMs = 60_000;
/** A change of the wall clock by this much makes the kubelet replace its pods' tokens and certificates. */
export const clockStepMinMs = 30_000;
/** Delay before a new PodCertificateRequest, after the signer denied or failed one. */
export const certificateDeniedRetryMs = 5 * 60_000;
/** Bytes of an HTTP probe's response that are read. */
export const probeBodyBytesMax = 10 * 1024;
/** Size of a file that variables are read from. */
export const envFileBytesMax = 1024 * 1024;
/** How long the features of the kernel and the runtime are cached. */
export const featuresFreshMs = 60_000;
/** How long the probes of a running static pod wait for its mirror pod after a kubelet restart. */
export const mirrorWaitMs = 60_000;
/** How often a changed static pod checks whether its previous version has stopped. */
export const predecessorPollMs = 250;

/** The usage that `/stats/recent` serves: the interval between samples, and how long they are kept. */
export const recentUsageEveryMs = 10_000;
export const recentUsageKeptMs = 15 * 60_000;

export const logShipping = {
  /** Between passes over the containers' logs, and between those that leave a backlog. */
  passEveryMs: 500,
  busyPauseMs: 20,
  /** A batch is full with this many characters or chunks. */
  batchLength: 512 * 1024,
  batchChunks: 500,
  retryMsMax: 10_000,
  checkpointEveryMs: 5_000,
  /** While a sink is down, the logs of this many removed containers are kept open for it, for this long. */
  removedRunsMax: 500,
  removedKeptMs: 10 * 60_000,
} as const;
/** Pieces of one log that are read in a pass, so that a flood does not hold up other containers. */
export const logReadsPerPassMax = 8;
/** A log that has been silent for this many passes is read only once in as many. */
export const logQuietPasses = 4;
export const logSendMs = 30_000;
/** How often the supervisor's list of processes is read. */
export const hostProcessesEveryMs = 2_000;
/** Lines of a host process that are read from systemd's journal at once; older ones are left out. */
export const journalLinesMax = 10_000;
/** How often the journal is read while a log is followed. */
export const journalPollMs = 1_000;

export const credentialProviders = {
  /** A provider that takes longer is killed, as upstream. */
  timeoutMs: 60_000,
  /** Cached responses of one provider. Further ones are used and not kept. */
  cacheEntriesMax: 10_000,
  /** Characters of its error output that are logged. */
  errorLengthMax: 1_000,
} as const;

/** A new volume's annotation competes with the binder's writes. After this many conflicts the mount fails, and is repeated. */
export const directoryRecordAttemptsMax = 4;

/** Secrets and service accounts that are remembered for one private image. The pods of an older one pull again. */
export const grantsPerImageMax = 100;

/** Upstream's limits for one query of a node's logs. */
export const nodeLogs = { servicesMax: 4, linesMax: 100_000 } as const;
/** The longest `timeout` of a container's checkpoint. */
export const checkpointSecondsMax = 24 * 60 * 60;
