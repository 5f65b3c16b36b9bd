// The backoff before a Job replaces a failed pod.
import { isTerminating, type Job, parseTime, type PlanContext, type Pod } from "@keelson/api";
import { backoffMs } from "@keelson/base";
import { createdMs, podCondition } from "../shared/pods.ts";
import { hasFailed, isTracked } from "./tally.ts";

const retryBaseMs = 10_000;
const retryMaxMs = 600_000;
/** More failures than this do not lengthen the delay. */
const failuresMax = 7;

/** The failures since the Job's last success. It is the plan's memory, because a failed pod may be deleted at once. */
export type Backoff = {
  readonly jobUid: string | undefined;
  /** Pod UIDs and finish times, the latest last. */
  readonly failures: readonly (readonly [uid: string, atMs: number])[];
  /** By pod UID: when this controller saw a failure that was dated in its future. The delay then counts from there. */
  readonly seenMs: ReadonlyMap<string, number>;
};

/** Adds the failures among `pods` to those in `memory`. */
export function backoffOf(job: Job, pods: readonly Pod[], { memory, nowMs }: PlanContext): Backoff {
  const jobUid = job.metadata.uid;
  const remembered = memory as Backoff | undefined;
  const before = remembered?.jobUid === jobUid ? remembered : undefined;
  const failed = new Map<string, number>();
  let succeededMs = 0;
  for (const pod of pods) {
    const { uid = "" } = pod.metadata;
    // A terminating pod without the finalizer is already known, or the Job itself deleted it.
    const counts = isTracked(pod) || !isTerminating(pod);
    if (pod.status?.phase === "Succeeded") succeededMs = Math.max(succeededMs, finishedAtMs(pod));
    else if (counts && hasFailed(job, pod)) failed.set(uid, finishedAtMs(pod));
  }
  const reported = [...failed, ...(before?.failures ?? [])];
  const seenMs = new Map<string, number>();
  for (const [uid, atMs] of reported) {
    const earlierMs = before?.seenMs.get(uid);
    if (atMs > nowMs || earlierMs !== undefined) seenMs.set(uid, Math.min(earlierMs ?? nowMs, nowMs));
  }
  // A failure keeps the time that was reported first.
  const failures = new Map(reported);
  const recent = [...failures].filter(([, atMs]) => atMs >= succeededMs).sort(([, a], [, b]) => a - b);
  return { jobUid, failures: recent.slice(-failuresMax), seenMs };
}

/** When the next pod may start; undefined if there was no failure. */
export function retryAtMs({ failures, seenMs }: Backoff): number | undefined {
  if (failures.length === 0) return undefined;
  return Math.max(...failures.map(([uid, atMs]) => seenMs.get(uid) ?? atMs)) + retryDelayMs(failures.length);
}

/** 10 s after the first failure, doubled with each further one, ten minutes at most. */
export function retryDelayMs(failures: number): number {
  return backoffMs(failures, retryBaseMs, retryMaxMs);
}

/** The first that is known of: the last container's exit, the loss of readiness, the deletion, the creation. */
export function finishedAtMs(pod: Pod): number {
  const ends = (pod.status?.containerStatuses ?? []).map(({ state }) => parseTime(state?.terminated?.finishedAt));
  if (ends.length > 0 && ends.every((end) => end !== undefined)) return Math.max(...ends);
  const ready = podCondition(pod, "Ready");
  const notReadyMs = ready?.status === "False" ? parseTime(ready.lastTransitionTime) : undefined;
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  const deletedMs = parseTime(deletionTimestamp ?? undefined);
  return (
    notReadyMs ?? (deletedMs === undefined ? createdMs(pod) : deletedMs - Number(deletionGracePeriodSeconds) * 1000)
  );
}
