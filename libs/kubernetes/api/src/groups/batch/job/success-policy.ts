// Rules for a job's success policy, as upstream's validation has them.
import type { JobSpec, SuccessPolicyRule } from "../../../gen/batch-v1.ts";
import type { Problems } from "../../../validation/problems.ts";
import { parseIndexes } from "./indexes.ts";

const rulesMax = 20;
const indexesLengthMax = 64 * 1024;

export function validateSuccessPolicy(spec: JobSpec, problems: Problems): void {
  const policy = spec.successPolicy;
  if (policy === undefined) return;
  const at = problems.at("successPolicy");
  if (spec.completionMode !== "Indexed") return at.invalid(policy, "requires indexed completion mode");
  const rules = at.at("rules");
  const count = (policy.rules ?? []).length;
  if (count === 0) rules.required("at least one rules must be specified when the successPolicy is specified");
  if (count > rulesMax) rules.tooMany(count, rulesMax);
  rules.each(policy.rules, (rule, ruleAt) => validateRule(rule, spec.completions ?? 0, ruleAt));
}

function validateRule(rule: SuccessPolicyRule, completions: number, problems: Problems): void {
  const { succeededCount, succeededIndexes } = rule;
  if (succeededCount === undefined && succeededIndexes === undefined)
    problems.required("at least one of succeededCount or succeededIndexes must be specified");
  let total = 0;
  if (succeededIndexes !== undefined) {
    const at = problems.at("succeededIndexes");
    if (succeededIndexes.length > indexesLengthMax) at.tooLong(indexesLengthMax);
    const intervals = parseIndexes(succeededIndexes, completions);
    if (typeof intervals === "string") at.invalid(succeededIndexes, `error parsing succeededIndexes: ${intervals}`);
    else total = intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }
  if (succeededCount === undefined) return;
  const at = problems.at("succeededCount");
  at.nonNegative(succeededCount);
  const atMost = (most: number, what: string): void => {
    if (succeededCount > most)
      at.invalid(succeededCount, `must be less than or equal to ${most} (the number of ${what})`);
  };
  atMost(completions, "specified completions");
  if (succeededIndexes !== undefined) atMost(total, "indexes in the specified succeededIndexes field");
}
