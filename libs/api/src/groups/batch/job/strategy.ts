// The strategy of Job.
import type { Job } from "../../../gen/batch-v1.ts";
import type { Draft } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../../tables/template-cells.ts";
import { humanAge } from "../../../values/duration.ts";
import { parseTime } from "../../../values/time.ts";
import { defaultTemplate } from "../../core/pod/defaults.ts";
import { podWarnings } from "../../core/pod/warnings.ts";
import { validateJob, validateJobUpdate } from "./validation.ts";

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
    if (labels !== undefined && Object.keys(job.metadata.labels ?? {}).length === 0)
      job.metadata.labels = { ...labels };
  },
  onCreate: generateJobSelector,
  validate: validateJob,
  validateUpdate: validateJobUpdate,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: jobPrinter,
});

/** Generates a unique selector and pod labels for a Job, unless it sets manualSelector. */
function generateJobSelector(job: Draft<Job>): void {
  const { spec } = job;
  if (spec === undefined || spec.manualSelector === true) return;
  const uid = job.metadata.uid ?? "";
  const name = job.metadata.name ?? "";
  const template = (spec.template.metadata ??= {});
  template.labels = {
    ...template.labels,
    "controller-uid": uid,
    "job-name": name,
    "batch.kubernetes.io/controller-uid": uid,
    "batch.kubernetes.io/job-name": name,
  };
  const selector = (spec.selector ??= {});
  selector.matchLabels = { ...selector.matchLabels, "batch.kubernetes.io/controller-uid": uid };
  if (Object.keys(job.metadata.labels ?? {}).length === 0) job.metadata.labels = { ...template.labels };
}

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
