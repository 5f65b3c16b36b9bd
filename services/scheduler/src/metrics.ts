// The scheduler's metrics, with upstream's names where they have the same meaning.
import type { Metrics } from "@keelson/ports";
import type { SchedulingQueue } from "@keelson/scheduling";

export type SchedulerMetrics = {
  decided(kind: "placed" | "unschedulable", tookMs: number): void;
  bound(kind: "bound" | "moot" | "failed", tookMs: number, sinceAddedMs: number): void;
  /** A pod was bound that no cluster event had requeued. */
  boundAfterFlush(): void;
  claimCreated(status: "success" | "failure"): void;
  /** A wait for the binding conditions of one driver's devices has ended. */
  devicesAwaited(labels: Readonly<Record<"profile" | "driver" | "status", string>>, waitedMs: number): void;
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
  const queued = metrics.gauge("scheduler_queued_entities", "Number of pending pods, by queue and type of entity.");
  metrics.onCollect(() => {
    for (const [place, count] of Object.entries(queue.counts())) {
      pending.set(count, { queue: place });
      queued.set(count, { queue: place, type: "pod" });
    }
  });
  const flushed = metrics.counter(
    "scheduler_pod_scheduled_after_flush_total",
    "Number of unschedulable pods that were bound after a retry that no cluster event caused.",
  );
  flushed.add(0);
  const creates = metrics.counter(
    "dynamic_resource_allocation_resourceclaim_creates_total",
    "Number of requests to create a ResourceClaim, by outcome.",
  );
  const deviceWaits = metrics.counter(
    "scheduler_dra_bindingconditions_allocations_total",
    "Number of allocations of devices with binding conditions, by driver and outcome.",
  );
  const deviceWait = metrics.histogram(
    "scheduler_dra_bindingconditions_wait_duration_seconds",
    "Seconds from an allocation until its binding conditions were met, failed or timed out.",
    [1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1_200],
  );
  return {
    boundAfterFlush: () => flushed.add(1),
    claimCreated: (status) =>
      creates.add(1, { status, admin_access: "false", owner_api_group: "", owner_api_kind: "Pod" }),
    devicesAwaited: (labels, waitedMs) => {
      deviceWaits.add(1, labels);
      deviceWait.record(waitedMs / 1000, labels);
    },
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
