// The strategy of CronJob.
import type { CronJob } from "../../gen/batch-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer, since, unset } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import type { Problems } from "../../validation/problems.ts";
import { cronScheduleProblem, timeZoneProblem } from "../../values/cron-schedule.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings } from "../core/pod/warnings.ts";
import { validateJobSpec } from "./job/validation.ts";

const cronJobNameMax = 52;

const cronJobPrinter = printer<CronJob>(
  ["Name", "Schedule", "Timezone", "Suspend", "#Active", "Last Schedule", "Age", "Containers+", "Images+", "Selector+"],
  (job, nowMs) => {
    const { spec, status } = job;
    const suspend = spec?.suspend === undefined ? unset : spec.suspend ? "True" : "False";
    const last = status?.lastScheduleTime === undefined ? none : since(status.lastScheduleTime, nowMs);
    const template = spec?.jobTemplate.spec;
    const head = [
      nameOf(job),
      spec?.schedule ?? "",
      spec?.timeZone ?? none,
      suspend,
      (status?.active ?? []).length,
      last,
    ];
    return [...head, ageOf(job, nowMs), ...templateCells(template?.template), formatLabelSelector(template?.selector)];
  },
);

export const cronJobStrategy = defineStrategy<CronJob>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    defaultTemplate(spec.jobTemplate?.spec?.template);
    spec.concurrencyPolicy ||= "Allow";
    spec.suspend ??= false;
    spec.successfulJobsHistoryLimit ??= 3;
    spec.failedJobsHistoryLimit ??= 1;
  },
  validate: validateCronJob,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: cronJobPrinter,
});

function validateCronJob(job: CronJob, problems: Problems): void {
  const at = problems.at("spec");
  const { spec } = job;
  const name = job.metadata.name ?? "";
  if (name.length > cronJobNameMax)
    problems.at("metadata").at("name").invalid(name, "must be no more than 52 characters");
  if (spec === undefined) {
    at.required();
    return;
  }
  if (spec.schedule === "") at.at("schedule").required();
  else {
    const problem = cronScheduleProblem(spec.schedule);
    if (problem !== undefined) at.at("schedule").invalid(spec.schedule, problem);
    if (spec.schedule.includes("TZ"))
      at.at("schedule").invalid(spec.schedule, "cannot use TZ or CRON_TZ in schedule, use timeZone field instead");
  }
  const zoneProblem = spec.timeZone === undefined ? undefined : timeZoneProblem(spec.timeZone);
  if (zoneProblem !== undefined) at.at("timeZone").invalid(spec.timeZone, zoneProblem);
  at.at("startingDeadlineSeconds").nonNegative(spec.startingDeadlineSeconds);
  at.at("concurrencyPolicy").oneOf(spec.concurrencyPolicy, ["Allow", "Forbid", "Replace"]);
  at.at("successfulJobsHistoryLimit").nonNegative(spec.successfulJobsHistoryLimit);
  at.at("failedJobsHistoryLimit").nonNegative(spec.failedJobsHistoryLimit);
  const template = spec.jobTemplate?.spec;
  if (template === undefined) at.at("jobTemplate").at("spec").required();
  else validateJobSpec(template, at.at("jobTemplate").at("spec"));
}
