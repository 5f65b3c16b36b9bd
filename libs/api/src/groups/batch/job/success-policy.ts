// Rules for a job's success policy, as upstream's validation has them.
import type { JobSpec, SuccessPolicyRule } from "../../../gen/batch-v1.ts";
import type { Problems } from "../../../validation/problems.ts";

const rulesMax = 20;
const indexesLengthMax = 64 * 1024;

export function validateSuccessPolicy(spec: JobSpec, problems: Problems): void {
  const policy = spec.successPolicy;
  if (policy === undefined) return;
  const at = problems.at("successPolicy");
  if (spec.completionMode !== "Indexed") return at.invalid(policy, "requires indexed completion mode");
  const rules = at.at("rules");
  if (policy.rules.length === 0)
    rules.required("at least one rules must be specified when the successPolicy is specified");
  if (policy.rules.length > rulesMax) rules.tooMany(policy.rules.length, rulesMax);
  for (const [i, rule] of policy.rules.entries()) validateRule(rule, spec.completions ?? 0, rules.index(i));
}

function validateRule(rule: SuccessPolicyRule, completions: number, problems: Problems): void {
  const { succeededCount, succeededIndexes } = rule;
  if (succeededCount === undefined && succeededIndexes === undefined)
    problems.required("at least one of succeededCount or succeededIndexes must be specified");
  let total = 0;
  if (succeededIndexes !== undefined) {
    const at = problems.at("succeededIndexes");
    if (succeededIndexes.length > indexesLengthMax) return at.tooLong(indexesLengthMax);
    const counted = countIndexes(succeededIndexes, completions);
    if (typeof counted === "string") at.invalid(succeededIndexes, `error parsing succeededIndexes: ${counted}`);
    else total = counted;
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

/** Counts the indexes in a string such as `0-2,5`, or returns an error message. */
function countIndexes(text: string, completions: number): number | string {
  if (text === "") return 0;
  let total = 0;
  let last = -1;
  for (const interval of text.split(",")) {
    const limits = interval.split("-");
    if (limits.length > 2)
      return `the fragment ${JSON.stringify(interval)} violates the requirement that an index interval can have at most two parts separated by '-'`;
    for (const limit of limits) {
      const quoted = JSON.stringify(limit);
      if (!/^\d{1,10}$/.test(limit)) return `cannot convert string to integer for index: ${quoted}`;
      const index = Number(limit);
      if (index >= completions) return `too large index: ${quoted}`;
      if (index <= last) return `non-increasing order, previous: ${last}, current: ${index}`;
      last = index;
    }
    total += limits.length === 1 ? 1 : last - Number(limits[0]) + 1;
  }
  return total;
}
