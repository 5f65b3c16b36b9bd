// Rules for a job's failure policy, as upstream's validation has them.
import type { JobSpec, PodFailurePolicyRule } from "../../../gen/batch-v1.ts";
import type { Problems } from "../../../validation/problems.ts";

const rulesMax = 20;
const patternsMax = 20;
const exitCodesMax = 255;

export function validateFailurePolicy(spec: JobSpec, problems: Problems): void {
  const policy = spec.podFailurePolicy;
  if (policy === undefined) return;
  const restartPolicy = spec.template.spec?.restartPolicy;
  if (restartPolicy !== "Never")
    problems
      .at("template")
      .at("spec")
      .at("restartPolicy")
      .invalid(restartPolicy, 'only "Never" is supported when podFailurePolicy is specified');
  if (spec.podReplacementPolicy !== undefined && spec.podReplacementPolicy !== "Failed")
    problems.at("podReplacementPolicy").notSupported(spec.podReplacementPolicy, ["Failed"]);
  const at = problems.at("podFailurePolicy").at("rules");
  if (policy.rules.length > rulesMax) at.tooMany(policy.rules.length, rulesMax);
  const pod = spec.template.spec;
  const names = [...(pod?.containers ?? []), ...(pod?.initContainers ?? [])].map(({ name }) => name);
  for (const [i, rule] of policy.rules.entries()) {
    validateRule(rule, names, at.index(i));
    if (rule.action === "FailIndex" && spec.backoffLimitPerIndex === undefined)
      at.index(i).at("action").invalid(rule.action, "requires the backoffLimitPerIndex to be set");
  }
}

function validateRule(rule: PodFailurePolicyRule, containers: readonly string[], problems: Problems): void {
  const { action, onExitCodes, onPodConditions = [] } = rule;
  problems.at("action").oneOf(action, ["Count", "FailIndex", "FailJob", "Ignore"]);
  if (onExitCodes === undefined && onPodConditions.length === 0)
    problems.invalid(rule, "specifying one of OnExitCodes and OnPodConditions is required");
  if (onExitCodes !== undefined && onPodConditions.length > 0)
    problems.invalid(rule, "specifying both OnExitCodes and OnPodConditions is not supported");
  if (onExitCodes !== undefined) validateExitCodes(onExitCodes, containers, problems.at("onExitCodes"));
  const at = problems.at("onPodConditions");
  if (onPodConditions.length > patternsMax) at.tooMany(onPodConditions.length, patternsMax);
  for (const [i, { type, status }] of onPodConditions.entries()) {
    if (type === "") at.index(i).at("type").required();
    at.index(i).at("status").oneOf(status, ["False", "True", "Unknown"]);
  }
}

function validateExitCodes(
  { containerName, operator, values }: NonNullable<PodFailurePolicyRule["onExitCodes"]>,
  containers: readonly string[],
  problems: Problems,
): void {
  problems.at("operator").oneOf(operator, ["In", "NotIn"]);
  if (containerName !== undefined && !containers.includes(containerName))
    problems
      .at("containerName")
      .invalid(containerName, "must be one of the container or initContainer names in the pod template");
  const at = problems.at("values");
  if (values.length === 0) at.invalid(values, "at least one value is required");
  if (values.length > exitCodesMax) at.tooMany(values.length, exitCodesMax);
  for (const [i, value] of values.entries()) {
    if (operator === "In" && value === 0) at.index(i).invalid(value, "must not be 0 for the In operator");
    if (values.indexOf(value) < i) at.index(i).duplicate(value);
  }
  if (values.some((value, i) => value < (values[i - 1] ?? value))) at.invalid(values, "must be ordered");
}
