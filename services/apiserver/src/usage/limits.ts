// Limits of a request for usage over time. Larger values of `points` and `limit` are lowered to these.

export const usagePointsDefault = 240;
export const usagePointsMax = 1_000;
export const usageSeriesDefault = 20;
export const usageSeriesMax = 100;
/** More names in one request are rejected. */
export const usageNamesMax = 100;
export const usageRangeDefaultMs = 15 * 60_000;
/** The interval at which kubelets take samples. */
export const usageStepMsMin = 10_000;
/** A value covers the samples of its step, or of at most this long if the step is shorter. */
export const usageLookbackMs = 50_000;
/** A slower database counts as unavailable. */
export const databaseTimeoutMs = 10_000;
/** Kubelets that one request asks without a database. The answer says if there are more. */
export const recentNodesMax = 200;
