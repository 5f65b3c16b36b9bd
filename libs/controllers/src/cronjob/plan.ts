// CronJob: creates a Job for each scheduled time. The Job's name contains the time, which prevents duplicates. Of
// several missed times only the latest is run.
import {
  formatTime,
  idlePlan,
  keyOf,
  parseTime,
  resources,
  type Action,
  type CronJob,
  type CronJobStatus,
  type EventNote,
  type Job,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { controllerReference } from "../shared/owners.ts";
import { createdMs, isTerminating } from "../shared/pods.ts";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { hasMoreTimes, latestTime, nextTime, parseSchedule } from "./schedule.ts";

const type = resources.cronjobs;
/** More missed start times than this cause a warning, since a clock may be wrong. */
const missedTimesMax = 100;
const scheduledAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";

/** Reconciles one CronJob. */
export function planCronJob(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const cron = view.get(type, key);
  if (cron?.spec === undefined || isTerminating(cron)) return idlePlan();
  const jobs = [...view.by(resources.jobs, "owner", cron.metadata.uid ?? "")].sort(
    (a, b) => createdMs(a) - createdMs(b),
  );
  const tidy = [
    ...surplus(jobs, "Complete", cron.spec.successfulJobsHistoryLimit ?? 3),
    ...surplus(jobs, "Failed", cron.spec.failedJobsHistoryLimit ?? 1),
  ];
  const running = jobs.filter((job) => endOf(job) === undefined && !isTerminating(job));
  const schedule = parseSchedule(cron.spec.schedule, cron.spec.timeZone ?? undefined);
  const status = nextStatus(cron, jobs, running);
  if (schedule === undefined) {
    const bad = eventAbout(type, cron, {
      type: "Warning",
      reason: "UnparseableSchedule",
      message: `unparseable schedule: ${cron.spec.schedule}`,
    });
    return {
      steps: steps(tidy),
      ...withStatus(statusUpdate(type, cron, status)),
      events: [bad],
      why: "its schedule cannot be parsed",
    };
  }
  if (cron.spec.suspend === true)
    return { steps: steps(tidy), ...withStatus(statusUpdate(type, cron, status)), why: "" };
  const sinceMs = parseTime(cron.status?.lastScheduleTime) ?? createdMs(cron);
  const latestMs = latestTime(schedule, sinceMs, context.nowMs);
  const wakeAtMs = nextTime(schedule, latestMs ?? sinceMs);
  const tooLateMs = context.nowMs - (cron.spec.startingDeadlineSeconds ?? Infinity) * 1000;
  const dueMs = latestMs !== undefined && latestMs > tooLateMs ? latestMs : undefined;
  const wake = wakeAtMs === undefined ? {} : { wakeAtMs };
  if (dueMs === undefined)
    return { steps: steps(tidy), ...withStatus(statusUpdate(type, cron, status)), ...wake, why: "" };
  const start = startJob(view, { cron, running, dueMs });
  const missed = hasMoreTimes(schedule, [Math.max(sinceMs, tooLateMs), context.nowMs], missedTimesMax);
  const scheduled = statusUpdate(type, cron, {
    ...status,
    ...(start.skipped ? {} : { lastScheduleTime: formatTime(dueMs) }),
  });
  // Record lastScheduleTime in a later step, once the Job exists.
  return {
    steps: [...steps(tidy), ...start.steps, ...steps(scheduled === undefined ? [] : [scheduled])],
    ...wake,
    events: missed ? [...start.events, tooManyMissed(cron)] : start.events,
    why: start.why,
  };
}

function tooManyMissed(cron: CronJob): EventNote {
  return eventAbout(type, cron, {
    type: "Warning",
    reason: "TooManyMissedTimes",
    message: "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew",
  });
}

function steps(actions: readonly Action[]): readonly (readonly Action[])[] {
  return actions.length === 0 ? [] : [actions];
}

type Start = {
  readonly steps: Plan["steps"];
  readonly events: NonNullable<Plan["events"]>;
  readonly skipped: boolean;
  readonly why: string;
};

function startJob(
  view: ObjectView,
  { cron, running, dueMs }: { readonly cron: CronJob; readonly running: readonly Job[]; readonly dueMs: number },
): Start {
  const policy = cron.spec?.concurrencyPolicy ?? "Allow";
  const job = jobFor(cron, dueMs);
  if (view.get(resources.jobs, keyOf(job)) !== undefined)
    return { steps: [], events: [], skipped: false, why: `${job.metadata.name ?? ""} already exists` };
  if (policy === "Forbid" && running.length > 0) {
    const event = eventAbout(type, cron, {
      reason: "JobAlreadyActive",
      message: "Not starting job because prior execution is running and concurrency policy is Forbid",
    });
    return { steps: [], events: [event], skipped: true, why: "its previous job is still running" };
  }
  const replaced: readonly Action[] = policy === "Replace" ? running.map((job) => deletion(cron, job)) : [];
  const name = job.metadata.name ?? "";
  const create: Action = {
    verb: "create",
    type: resources.jobs,
    object: job,
    event: eventAbout(type, cron, { reason: "SuccessfulCreate", message: `Created job ${name}` }),
    failureEvent: eventAbout(type, cron, {
      type: "Warning",
      reason: "FailedCreate",
      message: "Error creating job: {error}",
    }),
  };
  return { steps: [...steps(replaced), [create]], events: [], skipped: false, why: `it is time: start ${name}` };
}

function jobFor(cron: CronJob, dueMs: number): Job {
  const template = cron.spec?.jobTemplate;
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: `${cron.metadata.name ?? ""}-${Math.floor(dueMs / 60_000)}`,
      namespace: cron.metadata.namespace ?? "",
      ...(template?.metadata?.labels === undefined ? {} : { labels: template.metadata.labels }),
      annotations: { ...template?.metadata?.annotations, [scheduledAnnotation]: formatTime(dueMs) },
      ownerReferences: [controllerReference(type, cron)],
    },
    ...(template?.spec === undefined ? {} : { spec: template.spec }),
  };
}

function endOf(job: Job): "Complete" | "Failed" | undefined {
  const end = job.status?.conditions?.find(
    (condition) => (condition.type === "Complete" || condition.type === "Failed") && condition.status === "True",
  );
  return end?.type === "Complete" ? "Complete" : end === undefined ? undefined : "Failed";
}

/** Deletes the oldest finished Jobs beyond the history limit. */
function surplus(jobs: readonly Job[], end: "Complete" | "Failed", limit: number): readonly Action[] {
  const ended = jobs.filter((job) => endOf(job) === end && !isTerminating(job));
  return ended.slice(0, Math.max(0, ended.length - limit)).map((job) => ({
    verb: "delete",
    type: resources.jobs,
    key: keyOf(job),
    uid: job.metadata.uid,
    propagation: "Background",
  }));
}

function deletion(cron: CronJob, job: Job): Action {
  const event = eventAbout(type, cron, {
    reason: "SuccessfulDelete",
    message: `Deleted job ${job.metadata.name ?? ""}`,
  });
  return {
    verb: "delete",
    type: resources.jobs,
    key: keyOf(job),
    uid: job.metadata.uid,
    propagation: "Background",
    event,
  };
}

function nextStatus(cron: CronJob, jobs: readonly Job[], running: readonly Job[]): CronJobStatus {
  const successes = jobs
    .filter((job) => endOf(job) === "Complete")
    .map((job) => parseTime(job.status?.completionTime) ?? 0);
  const lastSuccess = Math.max(parseTime(cron.status?.lastSuccessfulTime) ?? 0, ...successes);
  const active = running.map(({ metadata }) => ({
    apiVersion: "batch/v1",
    kind: "Job",
    namespace: metadata.namespace,
    name: metadata.name,
    uid: metadata.uid,
  }));
  return {
    ...(active.length === 0 ? {} : { active }),
    ...(cron.status?.lastScheduleTime === undefined ? {} : { lastScheduleTime: cron.status.lastScheduleTime }),
    ...(lastSuccess === 0 ? {} : { lastSuccessfulTime: formatTime(lastSuccess) }),
  };
}
