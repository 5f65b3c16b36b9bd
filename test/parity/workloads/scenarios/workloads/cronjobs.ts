// CronJobs. Most scenarios do not wait for the clock: they use a yearly schedule and move lastScheduleTime into the past.
import type { Job } from "@keelson/api";
import type { Context, Scenario } from "../../scenario.ts";
import { limit, nameOf, secondsAgo, template } from "./idle-pods.ts";
import { exitOne } from "./job-pods.ts";
import { conditionsOf, eventReasons, settle, words } from "./settle.ts";

const yearSeconds = 366 * 86_400;
const jobSpec = { backoffLimit: 0, template: template("v1", { restartPolicy: "Never" }) };
const scheduledKey = "batch.kubernetes.io/cronjob-scheduled-timestamp";

function createCronJob(t: Context, spec: object = {}): Promise<unknown> {
  const jobTemplate = { metadata: { labels: { team: "a" }, annotations: { note: "b" } }, spec: jobSpec };
  return t.create({
    kind: "CronJob",
    metadata: { name: "web" },
    spec: { schedule: "7 3 1 1 *", jobTemplate, ...spec },
  });
}

/** Makes the latest time of the schedule a missed one. */
function miss(t: Context, seconds = yearSeconds): Promise<unknown> {
  return t.patch("CronJob", "web/status", { status: { lastScheduleTime: secondsAgo(seconds) } });
}

/** Makes a run due that was scheduled `run` minutes after the first. */
async function makeDue(t: Context, run: number): Promise<void> {
  // Upstream does not reconcile for a new schedule alone, and forgets a new Job if its CronJob changes meanwhile.
  await t.patch("CronJob", "web", { spec: { suspend: true, schedule: `${7 + run} 3 1 1 *` } });
  await t.sleep(2);
  await t.patch("CronJob", "web", { spec: { suspend: false } });
}

/** Without the year. */
function scheduledAt({ metadata }: Job): string {
  return metadata.annotations?.[scheduledKey]?.slice("2000-".length).replace("T", " at ") ?? nameOf({ metadata });
}

async function observe(t: Context, step: string, jobCount: number, activeCount: number): Promise<void> {
  const read = async () => {
    const [{ status = {} }, jobs] = await Promise.all([t.get("CronJob", "web"), t.list("Job")]);
    const isActive = (job: Job): boolean => status.active?.some(({ uid }) => uid === job.metadata.uid) === true;
    const state = {
      jobs: jobs.map((job) =>
        words(scheduledAt(job), isActive(job) && "active", ...Object.keys(conditionsOf(job.status?.conditions)).sort()),
      ),
      status: Object.keys(status).sort(),
    };
    return { state, isCaughtUp: jobs.length === jobCount && (status.active?.length ?? 0) === activeCount };
  };
  t.observe(step, await settle(t, read));
}

async function started(t: Context, spec: object = {}): Promise<void> {
  await createCronJob(t, spec);
  await miss(t);
  await t.until("CronJob", "web", ({ status }) => status?.active?.length === 1);
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a CronJob starts the latest missed run from its template, and sees it complete",
    fields: ["CronJob.spec.schedule", "CronJob.spec.jobTemplate.spec", "CronJob.spec.jobTemplate.metadata"],
    run: async (t) => {
      await createCronJob(t);
      await miss(t, 3 * yearSeconds);
      await observe(t, "started", 1, 1);
      const [job] = await t.list("Job");
      t.observe("metadata", [job?.metadata.labels, job?.metadata.annotations?.["note"], job?.spec?.backoffLimit]);
      t.observe("reference", Object.keys((await t.get("CronJob", "web")).status?.active?.[0] ?? {}).sort());
      await exitOne(t, 0);
      await observe(t, "complete", 1, 0);
      t.observe("event", (await t.event("web", "SawCompletedJob")).message.replace(/\d+/, "N"));
    },
  },
  {
    name: "a CronJob reads its schedule in its time zone",
    fields: ["CronJobSpec.timeZone"],
    run: async (t) => {
      await started(t, { timeZone: "Asia/Kolkata" });
      await observe(t, "started", 1, 1);
      t.observe("UTC", (await t.get("CronJob", "web")).status?.lastScheduleTime?.slice(11, 16));
    },
  },
  ...Object.entries({ Allow: 2, Forbid: 1, Replace: 1 }).map(([concurrencyPolicy, count]): Scenario => ({
    name: `a CronJob with ${concurrencyPolicy} is due while its Job runs`,
    fields: ["CronJobSpec.concurrencyPolicy"],
    run: async (t) => {
      await started(t, { concurrencyPolicy });
      await makeDue(t, 1);
      await (concurrencyPolicy === "Forbid"
        ? t.event("web", "JobAlreadyActive")
        : t.untilAll("Job", (jobs) => jobs.some((job) => scheduledAt(job).includes("03:08"))));
      await observe(t, "due", count, count);
      if (concurrencyPolicy !== "Forbid") return;
      await exitOne(t, 0);
      await observe(t, "after the first", 2, 1);
    },
  })),
  {
    name: "a suspended CronJob starts its missed run when it is resumed",
    fields: ["CronJobSpec.suspend"],
    run: async (t) => {
      await createCronJob(t, { suspend: true });
      await miss(t);
      await observe(t, "suspended", 0, 0);
      await t.patch("CronJob", "web", { spec: { suspend: false } });
      await observe(t, "resumed", 1, 1);
    },
  },
  {
    name: "a CronJob skips a run that is past its starting deadline",
    fields: ["CronJobSpec.startingDeadlineSeconds"],
    run: async (t) => {
      // The latest first of January at 03:07 is at least a second ago.
      await createCronJob(t, { startingDeadlineSeconds: 1 });
      await miss(t);
      await observe(t, "too late", 0, 0);
      await t.patch("CronJob", "web", { spec: { startingDeadlineSeconds: yearSeconds } });
      await observe(t, "in time", 1, 1);
    },
  },
  ...Object.entries({ successfulJobsHistoryLimit: 0, failedJobsHistoryLimit: 1 }).map(([field, code]): Scenario => ({
    name: `a CronJob keeps the newest Jobs within ${field}`,
    fields: [`CronJobSpec.${field}`],
    run: async (t) => {
      await started(t, { [field]: 1 });
      await exitOne(t, code);
      await observe(t, "first", 1, 0);
      await makeDue(t, 1);
      await exitOne(t, code);
      await observe(t, "second", 1, 0);
      await t.patch("CronJob", "web", { spec: { [field]: 0 } });
      await observe(t, "none kept", 0, 0);
      t.observe("event", (await t.event("web", "SuccessfulDelete")).type);
    },
  })),
  {
    name: "a CronJob does not start a run again whose Job was deleted",
    run: async (t) => {
      await started(t);
      await t.delete("Job", nameOf((await t.list("Job"))[0] ?? {}), { propagationPolicy: "Background" });
      await observe(t, "deleted", 0, 0);
      t.observe("event", (await t.event("web", "MissingJob")).message.replace(/\d+/, "N"));
    },
  },
  {
    name: "a Job that is created by hand from a CronJob does not block it under Forbid",
    run: async (t) => {
      await createCronJob(t, { concurrencyPolicy: "Forbid" });
      const { uid } = (await t.get("CronJob", "web")).metadata;
      const ownerReferences = [{ apiVersion: "batch/v1", kind: "CronJob", name: "web", uid, controller: true }];
      await t.create({ kind: "Job", metadata: { name: "manual", ownerReferences }, spec: jobSpec });
      await observe(t, "by hand", 1, 0);
      t.observe("event", (await t.event("web", "UnexpectedJob")).message);
      await miss(t);
      await observe(t, "due", 2, 1);
    },
  },
  {
    name: "a CronJob that missed over a hundred runs warns and starts one",
    run: async (t) => {
      await createCronJob(t, { schedule: "7 3 1 * *" });
      await miss(t, 10 * yearSeconds);
      await t.until("CronJob", "web", ({ status }) => status?.active?.length === 1);
      t.observe("event", (await t.event("web", "TooManyMissedTimes")).type);
      t.observe("jobs", (await t.list("Job")).length);
    },
  },
  {
    name: "a CronJob reports a Job that it cannot create",
    run: async (t) => {
      await limit(t, { "count/jobs.batch": "0" });
      await createCronJob(t);
      await miss(t);
      t.observe("events", await eventReasons(t, "web", "FailedCreate"));
    },
  },
  {
    name: "a CronJob runs at the next full minute",
    slow: true,
    run: async (t) => {
      await createCronJob(t, { schedule: "* * * * *" });
      const { status } = await t.until("CronJob", "web", (web) => web.status?.lastScheduleTime);
      const minutes = Date.parse(status?.lastScheduleTime ?? "") / 60_000;
      t.observe(
        "named after its minute",
        (await t.list("Job")).some((job) => nameOf(job) === `web-${minutes}`),
      );
    },
  },
];
