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
/** A silent member is bypassed if it takes this much longer than another to answer a read. */
export const bypassMarginMs = 100;
/** A repeatable write is sent again after this long, or after `stuckLatencyFactor` times the peak latency. It doubles. */
export const resendMs = 1_000;
/** The most copies of one call that are in flight. */
export const hedgedCopiesMax = 4;
/** A client session takes new transactions for this long. The store keeps it for five times as long. */
export const sessionUsedMs = 60_000;
/** A store that gave no session is asked again after this long. */
export const sessionRetryMs = 10_000;
/** A transaction goes without a session once the store has forgotten this many under it. */
export const sessionsPerTransactionMax = 2;
/** A client that makes this many writes in a window uses the leader. */
export const busyClient = { writes: 40, windowMs: 2_000 } as const;
/** The timeout of asking a member whether it leads, and the least time between two rounds of asking. */
export const leaderLookupMs = 1_000;
export const leaderLookupRetryMs = 5_000;
/** A busy client's batches: the longest wait, the largest size, and the fewest writers that wait for each other. */
export const writeBatch = { intervalMs: 20, sizeMax: 32, writersMin: 4 } as const;
