// The strategy of ValidatingAdmissionPolicyBinding.
import type { ValidatingAdmissionPolicyBinding } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultMatch } from "./matching.ts";
import { admissionPolicyBindingPrinter, validateBinding } from "./policies.ts";

export const admissionPolicyBindingStrategy = defineStrategy<ValidatingAdmissionPolicyBinding>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  validate: validateAdmissionPolicyBinding,
  defaults: ({ spec }) => defaultMatch(spec?.matchResources),
  printer: admissionPolicyBindingPrinter,
});

function validateAdmissionPolicyBinding({ spec }: ValidatingAdmissionPolicyBinding, problems: Problems): void {
  const at = problems.at("spec");
  validateBinding(spec, at);
  const { validationActions: actions = [] } = spec;
  if (actions.length === 0) at.at("validationActions").required("at least one validation action is required");
  for (const [index, action] of actions.entries()) {
    const where = at.at("validationActions").index(index);
    if (actions.indexOf(action) < index) where.duplicate(action);
    else where.optionalOneOf(action, ["Audit", "Deny", "Warn"]);
  }
  if (actions.includes("Deny") && actions.includes("Warn"))
    at.at("validationActions").invalid(
      actions,
      "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)",
    );
}
