// Limits of the store client.

/** A read or write is retried for this long, and then fails with a retryable error. */
export const callBudgetMs = 15_000;
/** An attempt in progress is waited for until this long after the call began, as in kube-apiserver. */
export const callTimeoutMs = 34_000;
/** Pause between attempts once every endpoint was tried; grows by doubling. */
export const backoffMinMs = 20;
export const backoffMaxMs = 400;
/** Interval between progress requests. */
export const progressEveryMs = 100;
/** After this long without a response, the member's port is probed; twice, since a packet may be lost. */
export const silentMs = 300;
export const probeMs = [100, 200] as const;
/** The largest multiplier of the probes' timeouts. */
export const probeFactorMax = 8;
/** A member is compared with the others after this long without a response, or this multiple of its peak latency. */
export const stuckMs = 3_000;
export const stuckLatencyFactor = 2;
export const latencyHalfLifeMs = 10_000;
