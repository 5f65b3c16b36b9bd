// Limits of the reconcile loop.

/** Maximum number of distinct keys in one queue. Further keys are dropped and logged. */
export const queueKeysMax = 200_000;
/** Initial and maximum backoff after a failed reconcile. */
export const retryBaseMs = 10;
export const retryMaxMs = 30_000;
/** How often a paused leader checks whether it may write again. */
export const pausedLeaderPollMs = 100;
/** Backoff after a write conflict; short, because the view is about to show the newer object. */
export const conflictBaseMs = 5;
export const conflictMaxMs = 2_000;
/** While a key waits for a distant time, the wall clock is checked this often for a step of more than `clockStepMs`. */
export const clockCheckMs = 30_000;
export const clockStepMs = 1_000;
/** Writes of one step sent at the same time. */
export const stepWritesMax = 32;
/** Keys of one controller planned at the same time, unless its spec says otherwise. */
export const concurrencyDefault = 8;
/** A key whose plans take at least `slowPlanMs` gets at most `planShareMax` of the time; its delay is capped. */
export const slowPlanMs = 3;
export const planShareMax = 0.05;
export const planPauseMsMax = 1_000;
/** Slow keys remembered per controller; the oldest is evicted. */
export const slowKeysMax = 1_000;
/** Decisions kept for `why`. */
export const decisionsMax = 5_000;
/** Keys that need a newer view are batched for this long before watches are asked for progress. */
export const progressBatchMs = 100;
/** How long a create without a response may still be applied: the call, plus the API server's own retries. */
export const pendingNameMs = 30_000;
/** Expectations expire if the view has not shown the write after this long. */
export const expectationsTimeoutMs = 60_000;
/** Rounds of live reads in one reconcile; anything still unknown is left for a later one. */
export const liveReadRoundsMax = 8;
/** Live reads per round. */
export const liveReadsMax = 64;
