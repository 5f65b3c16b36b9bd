// Rules for label selectors inside objects, and for the agreement of selector and template labels.
import type { LabelSelector } from "../gen/meta-v1.ts";
import { labelKeyProblems, labelValueProblems } from "./names.ts";
import { validateLabels } from "./object-meta-validation.ts";
import type { Problems } from "./problems.ts";

export function validateLabelSelector(selector: LabelSelector | undefined, problems: Problems): void {
  if (selector === undefined) return;
  validateLabels(selector.matchLabels, problems.at("matchLabels"));
  for (const [index, expression] of (selector.matchExpressions ?? []).entries()) {
    const at = problems.at("matchExpressions").index(index);
    const count = (expression.values ?? []).length;
    switch (expression.operator) {
      case "In":
      case "NotIn":
        if (count === 0) at.at("values").required("must be specified when `operator` is 'In' or 'NotIn'");
        break;
      case "Exists":
      case "DoesNotExist":
        if (count > 0) at.at("values").forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
        break;
      default:
        at.at("operator").invalid(expression.operator, "not a valid selector operator");
    }
    at.at("key").invalidAll(expression.key, labelKeyProblems(expression.key));
    at.at("values").each(expression.values, (value, valueAt) => valueAt.optionalText(value, labelValueProblems));
  }
}
