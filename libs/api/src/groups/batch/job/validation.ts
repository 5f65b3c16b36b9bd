// Validation of Jobs and Job templates.
import type { Job, JobSpec } from "../../../gen/batch-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import { selectorMatches, selectorOf } from "../../../selectors/label-selector.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateTemplate } from "../../core/pod/spec.ts";
import { validateFailurePolicy } from "./failure-policy.ts";
import { validateSuccessPolicy } from "./success-policy.ts";

/** Maximum parallelism and maxFailedIndexes of an Indexed Job. */
const indexesMax = 100_000;

/** The same for a Job with more completions than that and a per-index backoff limit. */
const indexesOfLargeJobMax = 10_000;

export function validateJob(job: Job, problems: Problems): void {
  const at = problems.at("spec");
  const { spec } = job;
  if (spec === undefined) {
    at.required();
    return;
  }
  if (spec.selector === undefined) at.at("selector").required();
  else if (!selectorMatches(selectorOf(spec.selector), spec.template.metadata?.labels))
    at.at("template")
      .at("metadata")
      .at("labels")
      .invalid(spec.template.metadata?.labels ?? null, "`selector` does not match template `labels`");
  validateJobSpec(spec, at);
}

export function validateJobSpec(spec: JobSpec, problems: Problems): void {
  for (const field of [
    "parallelism",
    "completions",
    "activeDeadlineSeconds",
    "backoffLimit",
    "ttlSecondsAfterFinished",
    "backoffLimitPerIndex",
    "maxFailedIndexes",
  ] as const)
    problems.at(field).nonNegative(spec[field]);
  if (spec.completionMode !== undefined)
    problems.at("completionMode").oneOf(spec.completionMode, ["Indexed", "NonIndexed"]);
  if (spec.completionMode === "Indexed" && spec.completions === undefined)
    problems.at("completions").required("when completion mode is Indexed");
  validateIndexLimits(spec, problems);
  validateTemplate(spec.template, problems.at("template"));
  const policy = spec.template?.spec?.restartPolicy;
  if (policy !== "OnFailure" && policy !== "Never")
    problems.at("template").at("spec").at("restartPolicy").required('valid values: "OnFailure", "Never"');
  if (spec.podReplacementPolicy !== undefined)
    problems.at("podReplacementPolicy").oneOf(spec.podReplacementPolicy, ["Failed", "TerminatingOrFailed"]);
  validateFailurePolicy(spec, problems);
  validateSuccessPolicy(spec, problems);
}

/** Limits failed indexes and parallelism, which bounds the size of the status. */
function validateIndexLimits(spec: JobSpec, problems: Problems): void {
  const { backoffLimitPerIndex, completions = 0, maxFailedIndexes } = spec;
  const at = { maxFailedIndexes: problems.at("maxFailedIndexes"), parallelism: problems.at("parallelism") };
  if (maxFailedIndexes !== undefined && backoffLimitPerIndex === undefined)
    problems.at("backoffLimitPerIndex").required("when maxFailedIndexes is specified");
  if (spec.completionMode !== "Indexed") {
    for (const field of ["backoffLimitPerIndex", "maxFailedIndexes"] as const)
      if (spec[field] !== undefined) problems.at(field).invalid(spec[field], "requires indexed completion mode");
    return;
  }
  const atMost = (field: keyof typeof at, most: number, when = ""): void => {
    const value = spec[field];
    if (value !== undefined && value > most) at[field].invalid(value, `must be less than or equal to ${most}${when}`);
  };
  atMost("parallelism", indexesMax, " when completion mode is Indexed");
  if (spec.completions !== undefined && (maxFailedIndexes ?? 0) > completions)
    at.maxFailedIndexes.invalid(maxFailedIndexes, "must be less than or equal to completions");
  atMost("maxFailedIndexes", indexesMax);
  if (backoffLimitPerIndex === undefined || completions <= indexesMax) return;
  if (maxFailedIndexes === undefined)
    at.maxFailedIndexes.required(`must be specified when completions is above ${indexesMax}`);
  const when = ` when completions are above ${indexesMax} and used with backoff limit per index`;
  atMost("parallelism", indexesOfLargeJobMax, when);
  atMost("maxFailedIndexes", indexesOfLargeJobMax, when);
}

export function validateJobUpdate(job: Job, old: Job, problems: Problems): void {
  const at = problems.at("spec");
  const [now, was] = [job.spec, old.spec];
  if (now === undefined || was === undefined) return;
  for (const field of [
    "selector",
    "completionMode",
    "podFailurePolicy",
    "backoffLimitPerIndex",
    "managedBy",
    "successPolicy",
  ] as const)
    at.at(field).immutable(now[field], was[field]);
  const elastic = now.completionMode === "Indexed" && now.completions === now.parallelism;
  if (now.completions !== was.completions && !elastic)
    at.at("completions").invalid(now.completions, "field is immutable");
  const started = old.status?.startTime !== undefined;
  const suspended = was.suspend === true && !started;
  const template = (spec: JobSpec): unknown => (suspended ? schedulingFree(spec) : spec.template);
  if (!jsonEqual(template(now), template(was))) at.at("template").invalid(now.template, "field is immutable");
}

/** The template without the scheduling fields that may change while a suspended Job has not started. */
function schedulingFree({ template }: JobSpec): unknown {
  const {
    nodeSelector: _n,
    tolerations: _t,
    schedulingGates: _g,
    affinity: _a,
    ...spec
  } = template.spec ?? { containers: [] };
  const { labels: _l, annotations: _x, ...metadata } = template.metadata ?? {};
  return { spec, metadata };
}
