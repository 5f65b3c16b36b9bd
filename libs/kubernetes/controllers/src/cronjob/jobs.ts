// The Jobs that a CronJob already has: which are active, which exceed its history limits, and what has changed.
import {
  type Action,
  type CronJob,
  type CronJobStatus,
  type EventNote,
  formatTime,
  isTerminating,
  type Job,
  keyOf,
  type ObjectView,
  parseTime,
  resources,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { createdMs } from "../shared/pods.ts";

export const scheduledAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";

const type = resources.cronjobs;

export type Review = {
  /** Unfinished Jobs that the schedule started. One that was created by hand does not count for concurrencyPolicy. */
  readonly running: readonly Job[];
  /** Deletions of the finished Jobs beyond the history limits. */
  readonly tidy: readonly Action[];
  readonly status: CronJobStatus;
  readonly events: readonly EventNote[];
};

export function reviewJobs(view: ObjectView, cron: CronJob): Review {
  const jobs = view
    .by(resources.jobs, "owner", cron.metadata.uid ?? "")
    .toSorted((a, b) => createdMs(a) - createdMs(b));
  const listed = cron.status?.active ?? [];
  const isScheduled = ({ metadata }: Job): boolean =>
    metadata.annotations?.[scheduledAnnotation] !== undefined || listed.some(({ uid }) => uid === metadata.uid);
  const unfinished = jobs.filter((job) => endOf(job) === undefined);
  const running = unfinished.filter(isScheduled);
  const surplus = (end: string, limit: number): readonly Job[] => {
    const ended = jobs.filter((job) => endOf(job) === end && !isTerminating(job));
    return ended.slice(0, Math.max(0, ended.length - limit));
  };
  const { successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cron.spec ?? {};
  const old = [...surplus("Complete", successfulJobsHistoryLimit), ...surplus("Failed", failedJobsHistoryLimit)];
  const ended = listed.flatMap(({ uid, name = "" }) => {
    const job = jobs.find(({ metadata }) => metadata.uid === uid);
    if (job === undefined) return [{ reason: "MissingJob", message: `Active job went missing: ${name}` }];
    const end = endOf(job);
    return end === undefined
      ? []
      : [{ reason: "SawCompletedJob", message: `Saw completed job: ${name}, condition: ${end}` }];
  });
  const unexpected = unfinished
    .filter((job) => !isScheduled(job))
    .map(({ metadata: { name = "" } }) => ({
      type: "Warning" as const,
      reason: "UnexpectedJob",
      message: `Saw a job that the controller did not create or forgot: ${name}`,
    }));
  return {
    running,
    tidy: old.map((job) => deletion(cron, job)),
    status: nextStatus(cron, jobs, running),
    events: [...ended, ...unexpected].map((note) => eventAbout(type, cron, note)),
  };
}

export function deletion(cron: CronJob, job: Job): Action {
  const { name = "", uid } = job.metadata;
  const event = eventAbout(type, cron, { reason: "SuccessfulDelete", message: `Deleted job ${name}` });
  return { verb: "delete", type: resources.jobs, key: keyOf(job), uid, propagation: "Background", event };
}

function endOf({ status }: Job): string | undefined {
  return status?.conditions?.find((one) => (one.type === "Complete" || one.type === "Failed") && one.status === "True")
    ?.type;
}

function nextStatus(cron: CronJob, jobs: readonly Job[], running: readonly Job[]): CronJobStatus {
  const successes = jobs
    .filter((job) => endOf(job) === "Complete")
    .map((job) => parseTime(job.status?.completionTime) ?? 0);
  const lastSuccess = Math.max(parseTime(cron.status?.lastSuccessfulTime) ?? 0, ...successes);
  // A listed reference is kept as it is, so that each change of the Job does not rewrite the status.
  const active = running.map(
    ({ metadata: { namespace, name, uid, resourceVersion } }) =>
      cron.status?.active?.find((one) => one.uid === uid) ?? {
        apiVersion: "batch/v1",
        kind: "Job",
        namespace,
        name,
        uid,
        resourceVersion,
      },
  );
  return {
    ...(active.length === 0 ? {} : { active }),
    ...(cron.status?.lastScheduleTime === undefined ? {} : { lastScheduleTime: cron.status.lastScheduleTime }),
    ...(lastSuccess === 0 ? {} : { lastSuccessfulTime: formatTime(lastSuccess) }),
  };
}
