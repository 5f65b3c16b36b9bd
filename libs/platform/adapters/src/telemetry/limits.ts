// Limits of telemetry. None of them ever makes a request wait.

/** Series of one metric. Further ones are counted under `overflow="true"` in counters and gauges, and dropped in histograms. */
export const seriesMax = 5_000;

/** Spans, and log records, that wait for export. Further ones are dropped. */
export const exportQueueMax = 2_048;
/** Characters of one exported attribute. The rest is cut off. */
export const attributeLengthMax = 4_096;

/** Between two exports of metrics, unless OTEL_METRIC_EXPORT_INTERVAL says otherwise. */
export const metricsIntervalMs = 60_000;
export const metricsIntervalMsMax = 24 * 60 * 60 * 1_000;

/** Time that a stopping process spends on its last export, whether a collector answers or not. */
export const shutdownMsMax = 1_000;
/** Between two log lines about failed exports. */
export const exportWarningIntervalMs = 60_000;

/** Between two samples of the event loop's delay. Each wakes an idle process, for about 50 µs of CPU time. */
export const eventLoopSampleMs = 100;
