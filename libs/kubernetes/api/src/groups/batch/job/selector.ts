// The selector and pod labels that a Job gets unless it sets `manualSelector`.
import type { Job } from "../../../gen/batch-v1.ts";
import type { Draft } from "../../../object/json.ts";
import { selectorMatches, selectorOf } from "../../../selectors/label-selector.ts";
import type { Problems } from "../../../validation/problems.ts";

const uidLabel = "batch.kubernetes.io/controller-uid";

function generatedLabels({ metadata: { name = "", uid = "" } }: Job): Readonly<Record<string, string>> {
  return { "controller-uid": uid, "job-name": name, [uidLabel]: uid, "batch.kubernetes.io/job-name": name };
}

/** Keeps a value that the user has set, so that validation rejects a copy of another Job. */
export function generateSelector(job: Draft<Job>): void {
  const { spec } = job;
  if (spec === undefined || spec.manualSelector === true) return;
  const template = (spec.template.metadata ??= {});
  template.labels = { ...generatedLabels(job), ...template.labels };
  const selector = (spec.selector ??= {});
  selector.matchLabels = { [uidLabel]: job.metadata.uid ?? "", ...selector.matchLabels };
  job.metadata.labels ??= { ...template.labels };
}

/** `problems` is at the spec. */
export function validateGeneratedSelector(job: Job, problems: Problems): void {
  const { manualSelector, selector, template } = job.spec ?? {};
  if (manualSelector === true || selector === undefined) return;
  const expected = generatedLabels(job);
  const labels = template?.metadata?.labels;
  for (const [key, value] of Object.entries(expected)) {
    const at = problems.at("template.metadata.labels").key(key);
    if (labels?.[key] === undefined) at.required(`must be '${value}'`);
    else if (labels[key] !== value) at.invalid(labels, `must be '${value}'`);
  }
  const parsed = selectorOf(selector);
  if (!parsed.nothing && !selectorMatches(parsed, expected))
    problems.at("selector").invalid(selector, "`selector` not auto-generated");
}
