// The strategy of ValidatingAdmissionPolicy.
import type { ValidatingAdmissionPolicy } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultMatch } from "./matching.ts";
import { paramKindText, validatePolicy } from "./policies.ts";

const admissionPolicyPrinter = printer<ValidatingAdmissionPolicy>(
  ["Name", "#Validations", "ParamKind", "Age"],
  (entry, nowMs) => [
    nameOf(entry),
    (entry.spec?.validations ?? []).length,
    paramKindText(entry.spec?.paramKind),
    ageOf(entry, nowMs),
  ],
);

export const admissionPolicyStrategy = defineStrategy<ValidatingAdmissionPolicy>({
  hasGeneration: true,
  validate: validateAdmissionPolicy,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.failurePolicy ??= "Fail";
    defaultMatch(spec.matchConstraints);
  },
  printer: admissionPolicyPrinter,
});

function validateAdmissionPolicy({ spec = {} }: ValidatingAdmissionPolicy, problems: Problems): void {
  const at = problems.at("spec");
  validatePolicy(spec, at);
  if ((spec.validations ?? []).length === 0 && (spec.auditAnnotations ?? []).length === 0)
    at.at("validations").required("validations or auditAnnotations must be non-empty");
  for (const [index, { reason }] of (spec.validations ?? []).entries())
    if (reason !== undefined)
      at.at("validations")
        .index(index)
        .at("reason")
        .oneOf(reason, ["Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized"]);
}
