// The strategy of CronJob.
import type { CronJob } from "../../gen/batch-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer, since, unset } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import type { Problems } from "../../validation/problems.ts";
import { cronScheduleProblem, timeZoneProblem } from "../../values/cron-schedule.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { workloadWarnings } from "../core/pod/warnings.ts";
import { indexWarnings, validateJobSpec } from "./job/validation.ts";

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
    // Upstream always writes these, so that adding an empty one is not a change.
    spec.jobTemplate.metadata ??= {};
    if (spec.jobTemplate.spec !== undefined) spec.jobTemplate.spec.template.metadata ??= {};
    defaultTemplate(spec.jobTemplate.spec?.template);
    for (const rule of spec.jobTemplate.spec?.podFailurePolicy?.rules ?? [])
      for (const pattern of rule.onPodConditions ?? []) pattern.status ||= "True";
    spec.concurrencyPolicy ||= "Allow";
    spec.suspend ??= false;
    spec.successfulJobsHistoryLimit ??= 3;
    spec.failedJobsHistoryLimit ??= 1;
  },
  validate: validateCronJob,
  warnings: (job, old) => [
    ...workloadWarnings(job, old),
    ...(jsonEqual(job.spec, old?.spec) ? [] : indexWarnings(job.spec?.jobTemplate.spec, "spec.jobTemplate.spec")),
  ],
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
  const zoneProblem =
    spec.timeZone === undefined ? undefined : (timeZoneProblem(spec.timeZone) ?? spellingProblem(spec.timeZone));
  if (zoneProblem !== undefined) at.at("timeZone").invalid(spec.timeZone, zoneProblem);
  at.at("startingDeadlineSeconds").nonNegative(spec.startingDeadlineSeconds);
  at.at("concurrencyPolicy").oneInOrder(spec.concurrencyPolicy, ["Allow", "Forbid", "Replace"]);
  at.at("successfulJobsHistoryLimit").nonNegative(spec.successfulJobsHistoryLimit);
  at.at("failedJobsHistoryLimit").nonNegative(spec.failedJobsHistoryLimit);
  const template = spec.jobTemplate?.spec;
  const templateAt = at.at("jobTemplate.spec");
  if (template === undefined) return templateAt.required();
  validateJobSpec(template, templateAt);
  if (template.selector !== undefined)
    templateAt.at("selector").invalid(template.selector, "`selector` will be auto-generated");
  if (template.manualSelector === true) templateAt.at("manualSelector").notSupported(true, ["nil", "false"]);
}

/** JavaScript also knows offsets such as `+01:00`, and names in the wrong case. Go does not. */
function spellingProblem(zone: string): string | undefined {
  const canonical = new Intl.DateTimeFormat("en-US", { timeZone: zone }).resolvedOptions().timeZone;
  const isExact = canonical.toLowerCase() === zone.toLowerCase() ? canonical === zone : true;
  return isExact && zone.split("/").every((part) => /^[A-Z]/.test(part)) ? undefined : `unknown time zone ${zone}`;
}
