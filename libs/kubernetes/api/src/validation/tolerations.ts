// Validation of tolerations, in pods and RuntimeClasses.
import type { Toleration } from "../gen/core-v1.ts";
import { labelKeyProblems, labelValueProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

export function validateToleration(toleration: Toleration, problems: Problems): void {
  const { key, operator = "", value = "", effect } = toleration;
  const at = problems.at("operator");
  problems.at("key").optionalText(key, labelKeyProblems);
  if (key === undefined && operator !== "Exists")
    at.invalid(operator, 'operator must be Exists when `key` is empty, which means "match all values and all keys"');
  if (toleration.tolerationSeconds !== undefined && effect !== "NoExecute")
    problems.at("effect").invalid(effect ?? "", "effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (operator === "" || operator === "Equal") {
    const details = labelValueProblems(value);
    if (details.length > 0) at.invalid(value, details.join(";"));
  } else if (operator !== "Exists") at.notSupported(operator, ["Equal", "Exists"]);
  else if (value !== "") at.invalid(value, "value must be empty when `operator` is 'Exists'");
  problems.at("effect").optionalOneOf(effect, ["NoSchedule", "PreferNoSchedule", "NoExecute"]);
}
