// The metrics that follow the life of pods: admission, pending resizes, and the ends of containers. Names and labels are upstream's.
import { type ContainerStatus, type Pod, type PodStatus, qosClassOf, type ResourceRequirements } from "@keelson/api";
import { criticalPriority, initContainers, mainContainers, type ResizeVerdict } from "@keelson/pods";
import type { Clock, Counter, Histogram, Metrics } from "@keelson/ports";

type Pending = { readonly reason: ResizeVerdict; readonly bucket: string; readonly sinceMs: number };

const deferredSeconds = [5, 10, 15, 20, 30, 45, 60, 90, 120, 150, 180, 300, 600, 1_200, 1_800, 3_600];
const containerTypes = {
  containerStatuses: "container",
  initContainerStatuses: "init_container",
  ephemeralContainerStatuses: "ephemeral_container",
} as const;

export class PodMetrics {
  readonly #clock: Pick<Clock, "monoMs">;
  readonly #admissions: Counter;
  readonly #terminations: Counter;
  readonly #deferred: Histogram;
  /** By pod UID. */
  readonly #pending = new Map<string, Pending>();

  constructor(metrics: Metrics, clock: Pick<Clock, "monoMs">) {
    this.#clock = clock;
    this.#admissions = metrics.counter(
      "kubelet_pod_level_resources_admission_total",
      "Admitted pods, by where they state resources.",
    );
    this.#terminations = metrics.counter("kubelet_terminated_containers_total", "Containers that have ended.");
    this.#deferred = metrics.histogram(
      "kubelet_pod_deferred_resize_duration_seconds",
      "Time for which a resize was deferred.",
      deferredSeconds,
    );
    const pending = metrics.gauge("kubelet_pod_pending_resizes", "Resizes that the node has not granted.");
    metrics.onCollect(() => {
      pending.clear();
      for (const [reason, all] of Map.groupBy(this.#pending.values(), (one) => one.reason))
        for (const [bucket, { length }] of Map.groupBy(all, (one) => one.bucket))
          pending.set(length, { reason: reason.toLowerCase(), priority_bucket: bucket });
    });
  }

  admitted(pod: Pod): void {
    const isOnContainers = [...initContainers(pod), ...mainContainers(pod)].some(({ resources }) =>
      hasAmounts(resources),
    );
    const withPodLevel = isOnContainers ? "pod_and_container_level" : "pod_level";
    const withoutPodLevel = isOnContainers ? "container_level" : "";
    const mode = hasAmounts(pod.spec?.resources) ? withPodLevel : withoutPodLevel;
    this.#admissions.add(1, { config_mode: mode, qos_class: qosClassOf(pod).toLowerCase() });
  }

  resizePending(pod: Pod, reason: ResizeVerdict): void {
    const uid = pod.metadata?.uid ?? "";
    if (this.#pending.get(uid)?.reason === reason) return;
    this.resizeSettled(uid, "reverted");
    this.#pending.set(uid, { reason, bucket: priorityBucket(pod.spec?.priority ?? 0), sinceMs: this.#clock.monoMs() });
  }

  /** Does nothing unless a resize of the pod was pending. */
  resizeSettled(uid: string, resolution: "accepted" | "reverted" | "terminated"): void {
    const pending = this.#pending.get(uid);
    this.#pending.delete(uid);
    if (pending?.reason !== "Deferred") return;
    const seconds = (this.#clock.monoMs() - pending.sinceMs) / 1000;
    this.#deferred.record(seconds, { resolution, priority_bucket: pending.bucket });
  }

  /** Counts each run that has ended in `status` but not in `before`, even if it has been restarted already. */
  statusChanged(status: PodStatus, before: PodStatus | undefined): void {
    for (const [list, type] of Object.entries(containerTypes) as [keyof typeof containerTypes, string][]) {
      const known = (before?.[list] ?? []).flatMap(endedRuns).map(({ containerID }) => containerID);
      for (const { containerID, exitCode, reason = "" } of (status[list] ?? []).flatMap(endedRuns))
        if (containerID !== undefined && !known.includes(containerID))
          this.#terminations.add(1, { container_type: type, exit_code: String(exitCode), reason });
    }
  }
}

function endedRuns({ state, lastState }: ContainerStatus) {
  return [state?.terminated ?? [], lastState?.terminated ?? []].flat();
}

function hasAmounts(resources: ResourceRequirements | undefined): boolean {
  return Object.keys({ ...resources?.requests, ...resources?.limits }).length > 0;
}

function priorityBucket(priority: number): string {
  if (priority >= criticalPriority) return "system-critical";
  if (priority > 0) return priority >= 100_000 ? "high" : "medium";
  if (priority < 0) return priority <= -1_000 ? "very-low" : "low";
  return "normal";
}
