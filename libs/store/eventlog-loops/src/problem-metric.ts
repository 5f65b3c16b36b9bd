// Exposes what is wrong with the event log as a metric, which is also where `keelson status` finds it.
import type { Metrics } from "@keelson/ports";

export function measureProblems(metrics: Metrics, read: () => readonly string[]): void {
  const gauge = metrics.gauge(
    "keelson_eventlog_problem",
    "1 for each problem that this process has with the event log.",
  );
  metrics.onCollect(() => {
    gauge.clear();
    for (const message of read()) gauge.set(1, { message });
  });
}
