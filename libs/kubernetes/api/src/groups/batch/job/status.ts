// Validation of a Job's status. With `managedBy`, any controller may write it, and these rules keep what clients rely
// on: counters do not fall, and a finished Job stays finished.
import type { Job, JobStatus } from "../../../gen/batch-v1.ts";
import type { Problems } from "../../../validation/problems.ts";
import { firstCommonIndex, parseIndexes } from "./indexes.ts";

const exclusiveConditions = [
  ["Complete", "Failed", "cannot set Complete=True and Failed=true conditions"],
  ["Complete", "FailureTarget", "cannot set Complete=True and FailureTarget=true conditions"],
  ["SuccessCriteriaMet", "Failed", "cannot set SuccessCriteriaMet=True and Failed=true conditions"],
  ["SuccessCriteriaMet", "FailureTarget", "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions"],
] as const;

/** Each final condition, and the one that announces it. */
const announcedBy = [
  ["Failed", "FailureTarget"],
  ["Complete", "SuccessCriteriaMet"],
] as const;

export function hasCondition({ status }: Job, type: string, value = "True"): boolean {
  return status?.conditions?.some((condition) => condition.type === type && condition.status === value) === true;
}

export function validateJobStatus(job: Job, old: Job, problems: Problems): void {
  const at = problems.at("status");
  const { status = {} } = job;
  for (const field of ["active", "succeeded", "failed", "ready", "terminating"] as const)
    at.at(field).nonNegative(status[field]);
  if ((status.ready ?? -Infinity) > (status.active ?? 0))
    at.at("ready").invalid(status.ready, "cannot set more ready pods than active");
  validateUncounted(status, at.at("uncountedTerminatedPods"));
  validateConditions(job, old, at.at("conditions"));
  validateTimes(job, old, at);
  validateIndexes(job, at);
  if (hasCondition(job, "Complete") || hasCondition(job, "Failed")) validateFinished(job, at);
  // Scaling down an elastic Indexed Job drops the indexes that are out of range.
  const isElastic = job.spec?.completionMode === "Indexed" && job.spec.completions === job.spec.parallelism;
  for (const field of isElastic ? (["failed"] as const) : (["failed", "succeeded"] as const))
    if ((status[field] ?? 0) < (old.status?.[field] ?? 0))
      at.at(field).invalid(status[field] ?? 0, `cannot decrease the ${field} counter`);
}

function validateUncounted({ uncountedTerminatedPods: pods }: JobStatus, problems: Problems): void {
  const seen = new Set<string>();
  for (const field of ["succeeded", "failed"] as const)
    problems.at(field).each(pods?.[field], (uid, at) => {
      if (uid === "") at.invalid(uid, "must not be empty");
      else if (seen.has(uid)) at.duplicate(uid);
      seen.add(uid);
    });
}

function validateConditions(job: Job, old: Job, at: Problems): void {
  for (const [one, other, detail] of exclusiveConditions)
    if (hasCondition(job, one) && hasCondition(job, other)) at.invalidUnquoted(detail);
  for (const [final, interim] of announcedBy)
    if (hasCondition(job, final) && !hasCondition(job, interim))
      at.invalidUnquoted(`cannot set ${final}=True condition without the ${interim}=true condition`);
  for (const type of ["Failed", "Complete", "FailureTarget"])
    if (hasCondition(old, type) && !hasCondition(job, type))
      at.invalidUnquoted(`cannot disable the terminal ${type}=True condition`);
  const [isMet, wasMet] = [hasCondition(job, "SuccessCriteriaMet"), hasCondition(old, "SuccessCriteriaMet")];
  if (wasMet && !isMet) at.invalidUnquoted("cannot disable the SuccessCriteriaMet=True condition");
  if (isMet && !wasMet && hasCondition(old, "Complete"))
    at.invalidUnquoted("cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions");
}

function validateTimes(job: Job, old: Job, problems: Problems): void {
  const { completionTime, startTime } = job.status ?? {};
  const before = old.status ?? {};
  const at = problems.at("completionTime");
  if (completionTime === undefined) {
    if (hasCondition(job, "Complete")) at.required("completionTime is required for Complete jobs");
  } else {
    if (!hasCondition(job, "Complete"))
      at.invalid(completionTime, "cannot set completionTime when there is no Complete=True condition");
    if (startTime !== undefined && completionTime < startTime)
      at.invalid(completionTime, "must be equal to or after `startTime`");
    if (before.completionTime !== undefined) at.immutable(completionTime, before.completionTime);
  }
  const isResuming = hasCondition(old, "Suspended") && hasCondition(job, "Suspended", "False");
  if (before.startTime !== undefined && startTime !== before.startTime && job.spec?.suspend !== true && !isResuming)
    problems.at("startTime").required("startTime cannot be removed for unsuspended job");
}

function validateIndexes({ spec, status = {} }: Job, problems: Problems): void {
  const { completedIndexes = "", failedIndexes } = status;
  const at = { completed: problems.at("completedIndexes"), failed: problems.at("failedIndexes") };
  if (completedIndexes !== "" && spec?.completionMode !== "Indexed")
    at.completed.invalid(completedIndexes, "cannot set non-empty completedIndexes when non-indexed completion mode");
  if (failedIndexes !== undefined && spec?.backoffLimitPerIndex === undefined)
    at.failed.invalid(failedIndexes, "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  if (spec?.completions === undefined) return;
  const [completed, failed] = [
    parseIndexes(completedIndexes, spec.completions),
    parseIndexes(failedIndexes ?? "", spec.completions),
  ];
  if (typeof completed === "string")
    at.completed.invalid(completedIndexes, `error parsing completedIndexes: ${completed}`);
  if (typeof failed === "string" && spec.backoffLimitPerIndex !== undefined)
    at.failed.invalid(failedIndexes, `error parsing failedIndexes: ${failed}`);
  const common =
    typeof completed === "string" || typeof failed === "string" ? undefined : firstCommonIndex(completed, failed);
  if (common !== undefined)
    at.failed.invalid(failedIndexes, `failedIndexes and completedIndexes overlap at index: ${common}`);
}

function validateFinished({ spec, status = {} }: Job, at: Problems): void {
  for (const field of ["active", "terminating"] as const)
    if ((status[field] ?? 0) > 0) at.at(field).invalid(status[field], `${field}>0 is invalid for finished job`);
  if (status.startTime === undefined && !(spec?.suspend === true && spec.completions === 0))
    at.at("startTime").required("startTime is required for finished job");
  if (Object.keys(status.uncountedTerminatedPods ?? {}).length > 0)
    at.at("uncountedTerminatedPods").invalid(status.uncountedTerminatedPods, "must be empty for finished job");
}
