// Rules for a job's failure policy, as upstream's validation has them.
import type { JobSpec, PodFailurePolicyRule } from "../../../gen/batch-v1.ts";
import { labelKeyProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";

const rulesMax = 20;
const patternsMax = 20;
const exitCodesMax = 255;

export function validateFailurePolicy(spec: JobSpec, problems: Problems): void {
  const rules = spec.podFailurePolicy?.rules ?? [];
  const at = problems.at("podFailurePolicy.rules");
  if (rules.length > rulesMax) at.tooMany(rules.length, rulesMax);
  const pod = spec.template.spec;
  const names = [...(pod?.containers ?? []), ...(pod?.initContainers ?? [])].map(({ name }) => name);
  at.each(rules, (rule, ruleAt) => {
    validateChoice(rule.action, ["Count", "FailIndex", "FailJob", "Ignore"], ruleAt.at("action"));
    if (rule.action === "FailIndex" && spec.backoffLimitPerIndex === undefined)
      ruleAt.at("action").invalid(rule.action, "requires the backoffLimitPerIndex to be set");
    validateRule(rule, names, ruleAt);
  });
}

function validateChoice(value: string, supported: readonly string[], problems: Problems): void {
  if (value === "") problems.required(`valid values: [${supported.map((word) => `"${word}"`).join(" ")}]`);
  else problems.optionalOneOf(value, supported);
}

function validateRule(rule: PodFailurePolicyRule, containers: readonly string[], problems: Problems): void {
  const { onExitCodes, onPodConditions = [] } = rule;
  if (onExitCodes !== undefined) validateExitCodes(onExitCodes, containers, problems.at("onExitCodes"));
  const at = problems.at("onPodConditions");
  if (onPodConditions.length > patternsMax) at.tooMany(onPodConditions.length, patternsMax);
  at.each(onPodConditions, ({ status, type }, patternAt) => {
    patternAt.at("type").optionalText(type, labelKeyProblems);
    validateChoice(status, ["False", "True", "Unknown"], patternAt.at("status"));
  });
  if (onExitCodes !== undefined && onPodConditions.length > 0)
    problems.invalidUnquoted("specifying both OnExitCodes and OnPodConditions is not supported");
  if (onExitCodes === undefined && onPodConditions.length === 0)
    problems.invalidUnquoted("specifying one of OnExitCodes and OnPodConditions is required");
}

function validateExitCodes(
  { containerName, operator, values: given }: NonNullable<PodFailurePolicyRule["onExitCodes"]>,
  containers: readonly string[],
  problems: Problems,
): void {
  const values = given ?? [];
  validateChoice(operator, ["In", "NotIn"], problems.at("operator"));
  if (containerName !== undefined && !containers.includes(containerName))
    problems
      .at("containerName")
      .invalid(containerName, "must be one of the container or initContainer names in the pod template");
  const at = problems.at("values");
  if (values.length === 0) at.invalid(values, "at least one value is required");
  if (values.length > exitCodesMax) at.tooMany(values.length, exitCodesMax);
  const seen = new Set<number>();
  for (const [i, value] of values.entries()) {
    if (operator === "In" && value === 0) at.index(i).invalid(value, "must not be 0 for the In operator");
    if (seen.has(value)) at.index(i).duplicate(value);
    seen.add(value);
  }
  if (values.some((value, i) => value < (values[i - 1] ?? value))) at.invalid(values, "must be ordered");
}
