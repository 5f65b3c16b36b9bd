// The strategy of PodDisruptionBudget.
import type { PodDisruptionBudget } from "../../gen/policy-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { validateAtMostAll, validateCountOrPercent } from "../../validation/count-or-percent.ts";
import { pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";

const zeroCounts = { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 };

const podDisruptionBudgetPrinter = printer<PodDisruptionBudget>(
  ["Name", "Min Available", "Max Unavailable", "#Allowed Disruptions", "Age"],
  (budget, nowMs) => [
    nameOf(budget),
    String(budget.spec?.minAvailable ?? "N/A"),
    String(budget.spec?.maxUnavailable ?? "N/A"),
    budget.status?.disruptionsAllowed ?? 0,
    ageOf(budget, nowMs),
  ],
);

export const podDisruptionBudgetStrategy = defineStrategy<PodDisruptionBudget>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  nameProblems: pathSegmentProblems,
  initialStatus: () => zeroCounts,
  validate: validatePodDisruptionBudget,
  validateStatus({ status }, _old, problems) {
    validateStatusConditions(status?.conditions, problems.at("status.conditions"));
    for (const field of ["currentHealthy", "desiredHealthy", "disruptionsAllowed", "expectedPods"] as const)
      problems.at("status").at(field).nonNegative(status?.[field]);
  },
  printer: podDisruptionBudgetPrinter,
});

function validatePodDisruptionBudget({ spec }: PodDisruptionBudget, problems: Problems): void {
  const at = problems.at("spec");
  if (spec?.minAvailable !== undefined && spec.maxUnavailable !== undefined)
    at.invalid(spec, "minAvailable and maxUnavailable cannot be both set");
  validateCountOrPercent(spec?.minAvailable, at.at("minAvailable"));
  validateAtMostAll(spec?.minAvailable, at.at("minAvailable"));
  validateCountOrPercent(spec?.maxUnavailable, at.at("maxUnavailable"));
  validateAtMostAll(spec?.maxUnavailable, at.at("maxUnavailable"));
  validateLabelSelector(spec?.selector, at.at("selector"));
  at.at("unhealthyPodEvictionPolicy").optionalOneOf(spec?.unhealthyPodEvictionPolicy, [
    "AlwaysAllow",
    "IfHealthyBudget",
  ]);
}
