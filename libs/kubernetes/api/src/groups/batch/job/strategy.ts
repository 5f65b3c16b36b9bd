// The strategy of Job.
import type { Job } from "../../../gen/batch-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../../tables/template-cells.ts";
import { humanAge } from "../../../values/duration.ts";
import { parseTime } from "../../../values/time.ts";
import { defaultTemplate } from "../../core/pod/defaults.ts";
import { workloadWarnings } from "../../core/pod/warnings.ts";
import { generateSelector } from "./selector.ts";
import { validateJobStatus } from "./status.ts";
import { indexWarnings, validateJob, validateJobUpdate } from "./validation.ts";

const jobPrinter = printer<Job>(
  ["Name", "Status", "Completions", "Duration", "Age", "Containers+", "Images+", "Selector+"],
  (job, nowMs) => {
    const { spec, status } = job;
    return [
      nameOf(job),
      jobStatus(job),
      completions(job),
      duration(status, nowMs),
      ageOf(job, nowMs),
      ...templateCells(spec?.template),
      formatLabelSelector(spec?.selector),
    ];
  },
);

export const jobStrategy = defineStrategy<Job>({
  hasGeneration: true,
  deletion: { orphansByDefault: true },
  defaults(job) {
    const { spec } = job;
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    if (spec.completions === undefined && spec.parallelism === undefined) {
      spec.completions = 1;
      spec.parallelism = 1;
    }
    spec.parallelism ??= 1;
    spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : 2147483647;
    spec.completionMode ??= "NonIndexed";
    spec.suspend ??= false;
    spec.manualSelector ??= false;
    spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? "TerminatingOrFailed" : "Failed";
    for (const rule of spec.podFailurePolicy?.rules ?? [])
      for (const pattern of rule.onPodConditions ?? []) pattern.status ||= "True";
    const labels = spec.template.metadata?.labels;
    // A new Job gets them in `generateSelector`, with the generated ones.
    if (labels !== undefined && (spec.manualSelector || job.metadata.uid !== undefined))
      job.metadata.labels ??= { ...labels };
  },
  onCreate: generateSelector,
  validate: validateJob,
  validateUpdate: validateJobUpdate,
  validateStatus: validateJobStatus,
  warnings: (job, old) => [
    ...workloadWarnings(job, old),
    ...(jsonEqual(job.spec, old?.spec) ? [] : indexWarnings(job.spec, "spec")),
  ],
  printer: jobPrinter,
});

function jobStatus(job: Job): string {
  const has = (type: string): boolean =>
    job.status?.conditions?.some((condition) => condition.type === type && condition.status === "True") === true;
  if (has("Complete")) return "Complete";
  if (has("Failed")) return "Failed";
  if (job.metadata.deletionTimestamp !== undefined) return "Terminating";
  if (has("Suspended")) return "Suspended";
  if (has("FailureTarget")) return "FailureTarget";
  return has("SuccessCriteriaMet") ? "SuccessCriteriaMet" : "Running";
}

function completions({ spec, status }: Job): string {
  const succeeded = status?.succeeded ?? 0;
  if (spec?.completions !== undefined) return `${succeeded}/${spec.completions}`;
  const parallelism = spec?.parallelism ?? 0;
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function duration(status: Job["status"], nowMs: number): string {
  const start = parseTime(status?.startTime);
  return start === undefined ? "" : humanAge((parseTime(status?.completionTime) ?? nowMs) - start);
}
