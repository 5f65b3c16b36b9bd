// The metrics of a controller's work queue, with client-go's names.
import type { Metrics } from "@keelson/ports";
import type { QueueObserver } from "./work-queue.ts";

const buckets = [0.0001, 0.001, 0.01, 0.1, 1, 10];

export function queueMetrics(metrics: Metrics, name: string): QueueObserver {
  const adds = metrics.counter("workqueue_adds_total", "Keys added to a controller's work queue.");
  const waits = metrics.histogram("workqueue_queue_duration_seconds", "Time that a key waits in the queue.", buckets);
  const labels = { name };
  return { added: () => adds.add(1, labels), taken: (waitedMs) => waits.record(waitedMs / 1000, labels) };
}
