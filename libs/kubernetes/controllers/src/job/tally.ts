// Counts a Job's finished pods exactly once, although they may be deleted at any time. Each pod has a finalizer. Its
// UID is first recorded in status.uncountedTerminatedPods, then the finalizer is removed, then the UID is moved into
// the count. A crash between any two steps neither loses nor double-counts a pod.
import { type Action, isTerminating, type Job, type Pod, resources, viewIndex } from "@keelson/api";
import { controllerReferenceOf } from "../shared/owners.ts";
import { patchMetadata } from "../shared/update.ts";
import { matchFailurePolicy, waitsForTermination } from "./failure-policy.ts";
import { completionIndex } from "./indexes.ts";

export const trackingFinalizer = "batch.kubernetes.io/job-tracking";

/** Pods that hold the finalizer, by the key of the Job that they name. */
export const trackedPods = viewIndex(resources.pods, "tracked", trackingJobs);

/** The Job responsible for the pod's finalizer: its controller or, for an orphan, the Job that created it. */
export function trackingJobs(pod: Pod): readonly string[] {
  if (!isTracked(pod)) return [];
  const controller = controllerReferenceOf(pod);
  if (controller !== undefined && controller.kind !== "Job") return [];
  const name = controller?.name ?? pod.metadata.labels?.["batch.kubernetes.io/job-name"] ?? "";
  return [`${pod.metadata.namespace ?? ""}/${name}`];
}

export type Tally = {
  /** Counts for the next status, without what is still uncounted. */
  readonly succeeded: number;
  readonly failed: number;
  /** Uids for the next status. */
  readonly uncounted: { readonly succeeded: readonly string[]; readonly failed: readonly string[] };
  /** All finished pods, counted or not. Decisions are based on these totals. */
  readonly totalSucceeded: number;
  readonly totalFailed: number;
  /** Indexes completed by pods that still hold the finalizer. */
  readonly succeededIndexes: readonly number[];
  /** Finalizer removals that are safe now, because the stored status records their pods. */
  readonly releases: readonly Action[];
  /** Removals of all remaining finalizers, for when the Job no longer counts pods. */
  readonly allReleases: readonly Action[];
};

export function tallyOf(job: Job, pods: readonly Pod[]): Tally {
  const stored = {
    succeeded: new Set(job.status?.uncountedTerminatedPods?.succeeded ?? []),
    failed: new Set(job.status?.uncountedTerminatedPods?.failed ?? []),
  };
  const tracked = new Map(pods.filter(isTracked).map((pod) => [pod.metadata.uid ?? "", pod]));
  const next = { succeeded: [] as string[], failed: [] as string[] };
  const counts = { succeeded: job.status?.succeeded ?? 0, failed: job.status?.failed ?? 0 };
  for (const result of ["succeeded", "failed"] as const) {
    for (const uid of stored[result]) {
      if (tracked.has(uid)) next[result].push(uid);
      else counts[result]++;
    }
  }
  const releases: Action[] = [];
  for (const [uid, pod] of tracked) {
    const result = resultOf(job, pod);
    if (result === undefined) continue;
    if (result === "ignored" || stored.succeeded.has(uid) || stored.failed.has(uid)) releases.push(release(pod));
    else next[result].push(uid);
  }
  const indexes = [...tracked.values()].filter((pod) => pod.status?.phase === "Succeeded").map(completionIndex);
  return {
    ...counts,
    uncounted: next,
    totalSucceeded: counts.succeeded + next.succeeded.length,
    totalFailed: counts.failed + next.failed.length,
    succeededIndexes: indexes.filter((index) => index !== undefined),
    releases,
    allReleases: [...tracked.values()].map(release),
  };
}

export function isTracked(pod: Pod): boolean {
  return pod.metadata.finalizers?.includes(trackingFinalizer) === true;
}

function resultOf(job: Job, pod: Pod): "succeeded" | "failed" | "ignored" | undefined {
  if (pod.status?.phase === "Succeeded") return "succeeded";
  if (!hasFailed(job, pod)) return undefined;
  return pod.status?.phase === "Failed" && matchFailurePolicy(job, pod).action === "Ignore" ? "ignored" : "failed";
}

/** A terminating pod counts as failed if the Job replaces it immediately. */
export function hasFailed(job: Job, pod: Pod): boolean {
  const phase = pod.status?.phase;
  return phase === "Failed" || (phase !== "Succeeded" && isTerminating(pod) && !waitsForTermination(job));
}

/** Removes the tracking finalizer. */
export function release(pod: Pod): Action {
  const finalizers = (pod.metadata.finalizers ?? []).filter((name) => name !== trackingFinalizer);
  return patchMetadata(resources.pods, pod, { finalizers });
}
