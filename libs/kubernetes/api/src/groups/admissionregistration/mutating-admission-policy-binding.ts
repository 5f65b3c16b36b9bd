// The strategy of MutatingAdmissionPolicyBinding.
import type { MutatingAdmissionPolicyBinding } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultMatch, validateMutatedOperations } from "./matching.ts";
import { admissionPolicyBindingPrinter, validateBinding } from "./policies.ts";

export const mutatingPolicyBindingStrategy = defineStrategy<MutatingAdmissionPolicyBinding>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  validate: validateMutatingPolicyBinding,
  defaults: ({ spec }) => defaultMatch(spec?.matchResources),
  printer: admissionPolicyBindingPrinter,
});

function validateMutatingPolicyBinding({ spec = {} }: MutatingAdmissionPolicyBinding, problems: Problems): void {
  validateBinding(spec, problems.at("spec"));
  validateMutatedOperations(spec.matchResources, problems.at("spec").at("matchResources"));
}
