// CronJob: creates a Job for each scheduled time. The Job's name contains the time, which prevents duplicates. Of
// several missed times only the latest is run.
import {
  type Action,
  type CronJob,
  type EventNote,
  formatTime,
  idlePlan,
  isTerminating,
  type Job,
  keyOf,
  type ObjectKey,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  resources,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { controllerReference } from "../shared/owners.ts";
import { createdMs } from "../shared/pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { deletion, reviewJobs, scheduledAnnotation } from "./jobs.ts";
import { formatLocalTime, hasMoreTimes, latestTime, nextTime, parseSchedule } from "./schedule.ts";

const type = resources.cronjobs;
/** More missed start times than this cause a warning, since a clock may be wrong. */
const missedTimesMax = 100;

/** The schedule of the last plan, and when it replaced another. Its times before that were not missed. */
type Memory = { readonly uid: string | undefined; readonly schedule: string; readonly changedMs: number };

/** Reconciles one CronJob. */
export function planCronJob(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const cron = view.get(type, key);
  if (cron?.spec === undefined || isTerminating(cron)) return idlePlan();
  const { uid } = cron.metadata;
  const schedule = `${cron.spec.timeZone ?? ""} ${cron.spec.schedule}`;
  const before = context.memory as Memory | undefined;
  let changedMs = 0;
  // As upstream, a CronJob that is resumed makes up for the latest time of the schedule that it has then.
  if (before !== undefined && before.uid === uid && cron.spec.suspend !== true)
    changedMs = before.schedule === schedule ? before.changedMs : context.nowMs;
  const memory: Memory = { uid, schedule, changedMs };
  return { ...planJobs(view, { ...cron, spec: cron.spec }, { nowMs: context.nowMs, changedMs }), memory };
}

function planJobs(
  view: ObjectView,
  cron: CronJob & { readonly spec: NonNullable<CronJob["spec"]> },
  context: { readonly nowMs: number; readonly changedMs: number },
): Plan {
  const { tidy, running, status, events } = reviewJobs(view, cron);
  const why = tidy.length === 0 ? "" : "its finished Jobs exceed the history limits";
  const idle: Plan = { steps: steps(tidy), ...withStatus(statusUpdate(type, cron, status)), events, why };
  const schedule = parseSchedule(cron.spec.schedule, cron.spec.timeZone ?? undefined);
  if (schedule === undefined) {
    const message = `unparseable schedule: ${cron.spec.schedule}`;
    const bad = eventAbout(type, cron, { type: "Warning", reason: "UnparseableSchedule", message });
    return { ...idle, events: [...events, bad], why: "its schedule cannot be parsed" };
  }
  if (cron.spec.suspend === true) return idle;
  const sinceMs = Math.max(parseTime(cron.status?.lastScheduleTime) ?? createdMs(cron), context.changedMs);
  const dueMs = latestTime(schedule, sinceMs, context.nowMs);
  const wake = earliest(nextTime(schedule, dueMs ?? sinceMs));
  const tooLateMs = context.nowMs - Number(cron.spec.startingDeadlineSeconds ?? Infinity) * 1000;
  if (dueMs === undefined || dueMs <= tooLateMs) return { ...idle, ...wake };
  const start = startJob(view, { cron, running, job: jobFor(cron, dueMs, formatLocalTime(schedule, dueMs)) });
  const missed = hasMoreTimes(schedule, [Math.max(sinceMs, tooLateMs), context.nowMs], missedTimesMax);
  const { active: _active, ...withoutActive } = status;
  const scheduled = statusUpdate(type, cron, {
    ...(start.outcome === "replaced" ? withoutActive : status),
    ...(start.outcome === "skipped" ? {} : { lastScheduleTime: formatTime(dueMs) }),
  });
  // Record lastScheduleTime in a later step, once the Job exists.
  return {
    steps: [...steps(tidy), ...start.steps, ...steps(scheduled === undefined ? [] : [scheduled])],
    ...wake,
    events: [...events, ...start.events, ...(missed ? [tooManyMissed(cron)] : [])],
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
  readonly outcome: "started" | "replaced" | "skipped";
  readonly why: string;
};

function startJob(
  view: ObjectView,
  { cron, running, job }: { readonly cron: CronJob; readonly running: readonly Job[]; readonly job: Job },
): Start {
  const policy = cron.spec?.concurrencyPolicy ?? "Allow";
  if (view.get(resources.jobs, keyOf(job)) !== undefined)
    return { steps: [], events: [], outcome: "started", why: `${job.metadata.name ?? ""} already exists` };
  if (policy === "Forbid" && running.length > 0) {
    const event = eventAbout(type, cron, {
      reason: "JobAlreadyActive",
      message: "Not starting job because prior execution is running and concurrency policy is Forbid",
    });
    return { steps: [], events: [event], outcome: "skipped", why: "its previous job is still running" };
  }
  const replaced: readonly Action[] = policy === "Replace" ? running.map((old) => deletion(cron, old)) : [];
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
  return {
    steps: [...steps(replaced), [create]],
    events: [],
    outcome: policy === "Replace" ? "replaced" : "started",
    why: `it is time: start ${name}`,
  };
}

function jobFor(cron: CronJob, dueMs: number, localTime: string): Job {
  const template = cron.spec?.jobTemplate;
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: `${cron.metadata.name ?? ""}-${Math.floor(dueMs / 60_000)}`,
      namespace: cron.metadata.namespace ?? "",
      ...(template?.metadata?.labels === undefined ? {} : { labels: template.metadata.labels }),
      annotations: { ...template?.metadata?.annotations, [scheduledAnnotation]: localTime },
      ownerReferences: [controllerReference(type, cron)],
    },
    ...(template?.spec === undefined ? {} : { spec: template.spec }),
  };
}
