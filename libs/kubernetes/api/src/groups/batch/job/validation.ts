// Validation of Jobs and Job templates.
import type { Job, JobSpec } from "../../../gen/batch-v1.ts";
import type { Container, PodSpec } from "../../../gen/core-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import { dnsLabelProblems, domainPrefixedPathProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateTemplateSelected } from "../../apps/workload.ts";
import { emptyPodSpec, validateTemplate } from "../../core/pod/spec.ts";
import { withoutNodeConstraints } from "../../core/pod/update.ts";
import { validateFailurePolicy } from "./failure-policy.ts";
import { validateGeneratedSelector } from "./selector.ts";
import { hasCondition } from "./status.ts";
import { validateSuccessPolicy } from "./success-policy.ts";

/** Maximum parallelism and maxFailedIndexes of an Indexed Job. */
const indexesMax = 100_000;
/** The same for a Job with more completions than that and a per-index backoff limit. */
const indexesOfLargeJobMax = 10_000;
const managedByLengthMax = 63;

const counts = [
  "parallelism",
  "completions",
  "activeDeadlineSeconds",
  "backoffLimit",
  "ttlSecondsAfterFinished",
  "backoffLimitPerIndex",
  "maxFailedIndexes",
] as const;

const immutableFields = [
  "selector",
  "completionMode",
  "podFailurePolicy",
  "backoffLimitPerIndex",
  "managedBy",
  "successPolicy",
] as const;

export function validateJob(job: Job, problems: Problems): void {
  const at = problems.at("spec");
  const {
    metadata: { name = "" },
    spec,
  } = job;
  if (spec === undefined) return at.required();
  validateGeneratedSelector(job, at);
  validateJobSpec(spec, at);
  if (spec.selector === undefined) at.at("selector").required();
  validateTemplateSelected(spec, at);
  const lastHostname = `${name}-${(spec.completions ?? 0) - 1}`;
  if (spec.completionMode === "Indexed" && (spec.completions ?? 0) > 0 && dnsLabelProblems(lastHostname).length > 0)
    problems.at("metadata.name").invalid(name, `will not able to create pod with invalid DNS label: ${lastHostname}`);
}

export function validateJobSpec(spec: JobSpec, at: Problems): void {
  const { completionMode, managedBy, podFailurePolicy } = spec;
  for (const field of counts) at.at(field).nonNegative(spec[field]);
  if (managedBy !== undefined) at.at("managedBy").requiredText(managedBy, domainPrefixedPathProblems);
  if ((managedBy?.length ?? 0) > managedByLengthMax) at.at("managedBy").tooLong(managedByLengthMax);
  at.at("completionMode").optionalOneOf(completionMode, ["NonIndexed", "Indexed"]);
  if (completionMode === "Indexed" && spec.completions === undefined)
    at.at("completions").required("when completion mode is Indexed");
  validateIndexLimits(spec, at);
  validateFailurePolicy(spec, at);
  validateSuccessPolicy(spec, at);
  const replacements = podFailurePolicy === undefined ? ["Failed", "TerminatingOrFailed"] : ["Failed"];
  at.at("podReplacementPolicy").optionalOneOf(spec.podReplacementPolicy, replacements);
  validateTemplate(spec.template, at.at("template"));

  const { restartPolicy = "Always" } = spec.template.spec ?? {};
  const policyAt = at.at("template.spec.restartPolicy");
  if (restartPolicy === "Always") policyAt.required('valid values: "OnFailure", "Never"');
  else if (restartPolicy === "OnFailure" && podFailurePolicy !== undefined)
    policyAt.invalid(restartPolicy, 'only "Never" is supported when podFailurePolicy is specified');
  else policyAt.optionalOneOf(restartPolicy, ["OnFailure", "Never"]);
}

/** Limits failed indexes and parallelism, which bounds the size of the status. */
function validateIndexLimits(spec: JobSpec, problems: Problems): void {
  const { backoffLimitPerIndex, completions = 0, maxFailedIndexes } = spec;
  const at = { maxFailedIndexes: problems.at("maxFailedIndexes"), parallelism: problems.at("parallelism") };
  if (maxFailedIndexes !== undefined && backoffLimitPerIndex === undefined)
    problems.at("backoffLimitPerIndex").required("when maxFailedIndexes is specified");
  if (spec.completionMode !== "Indexed") {
    for (const field of ["backoffLimitPerIndex", "maxFailedIndexes"] as const)
      if (spec[field] !== undefined && (spec.completionMode ?? "NonIndexed") === "NonIndexed")
        problems.at(field).invalid(spec[field], "requires indexed completion mode");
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

export function validateJobUpdate({ spec: now }: Job, old: Job, problems: Problems): void {
  const at = problems.at("spec");
  const { spec: before, status } = old;
  if (now === undefined || before === undefined) return;
  if (now.completionMode !== "Indexed") at.at("completions").immutable(now.completions, before.completions);
  else if (
    now.completions !== undefined &&
    now.completions !== before.completions &&
    now.completions !== now.parallelism
  )
    at.at("completions").invalid(now.completions, "can only be modified in tandem with spec.parallelism");
  for (const field of immutableFields) at.at(field).immutable(now[field], before[field]);

  const isStopped = status?.active === undefined && (status?.startTime === undefined || hasCondition(old, "Suspended"));
  if (before.suspend !== true || !isStopped) at.at("template").immutable(now.template, before.template);
  else if (!jsonEqual(fixedMetadata(now), fixedMetadata(before)))
    at.at("template").invalid(now.template, "field is immutable");
  else if (!jsonEqual(fixedWhileSuspended(now.template.spec), fixedWhileSuspended(before.template.spec)))
    at.at("template.spec").invalid(now.template.spec, "field is immutable");
}

function fixedMetadata({ template }: JobSpec): unknown {
  return { ...template.metadata, annotations: undefined, labels: undefined };
}

/** A queueing controller may decide where the pods of a suspended Job run, and how large they are. */
function fixedWhileSuspended(spec: PodSpec = emptyPodSpec): unknown {
  const withoutResources = (container: Container): Container => ({ ...container, resources: undefined });
  return {
    ...withoutNodeConstraints(spec),
    containers: spec.containers?.map(withoutResources),
    initContainers: spec.initContainers?.map(withoutResources),
    schedulingGates: undefined,
    tolerations: undefined,
  };
}

export function indexWarnings(spec: JobSpec | undefined, path: string): string[] {
  const { completionMode, completions = 0, parallelism = 0 } = spec ?? {};
  if (completionMode !== "Indexed" || completions <= indexesMax || parallelism <= indexesOfLargeJobMax) return [];
  return [
    `${path}: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail`,
  ];
}
