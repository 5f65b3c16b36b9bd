// The scheduler's metrics, with upstream's names where they have the same meaning.
import type { Metrics } from "@keelson/ports";
import type { SchedulingQueue } from "@keelson/scheduling";

export type SchedulerMetrics = {
  decided(kind: "placed" | "unschedulable", tookMs: number): void;
  bound(kind: "bound" | "moot" | "failed", tookMs: number, sinceAddedMs: number): void;
};

const seconds = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

export function createSchedulerMetrics(metrics: Metrics, queue: SchedulingQueue): SchedulerMetrics {
  const attempts = metrics.counter(
    "scheduler_schedule_attempts_total",
    "Number of attempts to schedule pods, by result.",
  );
  const decision = metrics.histogram(
    "scheduler_scheduling_algorithm_duration_seconds",
    "Scheduling algorithm latency in seconds.",
    seconds,
  );
  const attempt = metrics.histogram(
    "scheduler_scheduling_attempt_duration_seconds",
    "Latency of an attempt to schedule a pod, without its binding, by result.",
    seconds,
  );
  const binding = metrics.histogram("scheduler_binding_duration_seconds", "Binding latency in seconds.", seconds);
  const total = metrics.histogram(
    "scheduler_pod_scheduling_sli_duration_seconds",
    "Seconds from a pod entering the queue until it is bound.",
    seconds,
  );
  const pending = metrics.gauge("scheduler_pending_pods", "Number of pending pods, by queue.");
  metrics.onCollect(() => {
    for (const [place, count] of Object.entries(queue.counts())) pending.set(count, { queue: place });
  });
  return {
    decided: (kind, tookMs) => {
      const labels = { result: kind === "placed" ? "scheduled" : "unschedulable" };
      attempts.add(1, labels);
      attempt.record(tookMs / 1000, labels);
      decision.record(tookMs / 1000);
    },
    bound: (kind, tookMs, sinceAddedMs) => {
      binding.record(tookMs / 1000, { result: kind });
      if (kind === "bound") total.record(sinceAddedMs / 1000);
    },
  };
}
