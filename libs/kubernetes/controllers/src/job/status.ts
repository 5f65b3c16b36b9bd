// A Job's status: its counts and conditions.
import { formatTime, type Job, type JobCondition, type JobStatus } from "@keelson/api";
import { isReady, isStopping } from "../shared/pods.ts";
import type { Facts } from "./facts.ts";
import { formatIndexes } from "./indexes.ts";

export function countedStatus({ job, pods, active, tally, completed, failures }: Facts): JobStatus {
  const { succeeded, failed } = tally.uncounted;
  const indexed = job.spec?.completionMode === "Indexed";
  return {
    ...(job.status?.startTime === undefined ? {} : { startTime: job.status.startTime }),
    ...(job.status?.conditions === undefined ? {} : { conditions: job.status.conditions }),
    ...positive("active", active.length),
    ready: active.filter(isReady).length,
    terminating: pods.filter(isStopping).length,
    ...positive("succeeded", indexed ? completed.size : tally.succeeded),
    ...positive("failed", tally.failed),
    ...(indexed && completed.size > 0 ? { completedIndexes: formatIndexes(completed) } : {}),
    ...(failures === undefined ? {} : { failedIndexes: formatIndexes(failures.failed) }),
    uncountedTerminatedPods: {
      ...(succeeded.length === 0 ? {} : { succeeded }),
      ...(failed.length === 0 ? {} : { failed }),
    },
  };
}

export function condition(
  job: Job,
  name: string,
  text: { readonly reason: string; readonly message: string },
  nowMs: number,
): JobCondition {
  const before = job.status?.conditions?.find((one) => one.type === name);
  if (before?.status === "True") return before;
  const now = formatTime(nowMs);
  return {
    type: name,
    status: "True",
    reason: text.reason,
    message: text.message,
    lastProbeTime: now,
    lastTransitionTime: now,
  };
}

export function resumedConditions(job: Job, nowMs: number): readonly JobCondition[] {
  const before = job.status?.conditions?.find((one) => one.type === "Suspended" && one.status === "True");
  if (before === undefined) return job.status?.conditions ?? [];
  const now = formatTime(nowMs);
  return withConditions(job, [
    {
      type: "Suspended",
      status: "False",
      reason: "JobResumed",
      message: "Job resumed",
      lastProbeTime: now,
      lastTransitionTime: now,
    },
  ]);
}

export function withConditions(job: Job, next: readonly JobCondition[]): readonly JobCondition[] {
  const names = next.map((one) => one.type);
  return [...(job.status?.conditions ?? []).filter((one) => !names.includes(one.type)), ...next];
}

function positive<K extends string>(name: K, count: number): { readonly [P in K]?: number } {
  return count === 0 ? {} : ({ [name]: count } as { readonly [P in K]: number });
}
