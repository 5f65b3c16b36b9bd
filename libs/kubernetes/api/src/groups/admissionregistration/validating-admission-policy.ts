// The strategy of ValidatingAdmissionPolicy.
import type { ValidatingAdmissionPolicy } from "../../gen/admissionregistration-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultMatch } from "./matching.ts";
import { paramKindText, validatePolicy } from "./policies.ts";

const auditAnnotationsMax = 20;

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
  allowUnconditionalUpdate: false,
  validate: validateAdmissionPolicy,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.failurePolicy ??= "Fail";
    defaultMatch(spec.matchConstraints);
  },
  statusKeeps: clientMetadata,
  validateStatus: validatePolicyStatus,
  printer: admissionPolicyPrinter,
});

function validateAdmissionPolicy({ metadata, spec = {} }: ValidatingAdmissionPolicy, problems: Problems): void {
  const { validations, auditAnnotations = [] } = spec;
  const at = problems.at("spec");
  validatePolicy(spec, at);
  if (validations === undefined && auditAnnotations.length === 0)
    for (const field of ["validations", "auditAnnotations"])
      at.at(field).required("validations or auditAnnotations must contain at least one item");
  at.at("validations").each(validations, ({ message, reason }, validationAt) => {
    if (message?.trim() === "") validationAt.at("message").invalid(message, "must be non-empty if specified");
    else if (/[\n\r]/.test(message?.trim() ?? ""))
      validationAt.at("message").invalid(message, "must not contain line breaks");
    validationAt.at("reason").optionalOneOf(reason, ["Forbidden", "Invalid", "RequestEntityTooLarge"]);
  });
  if (auditAnnotations.length > auditAnnotationsMax)
    at.at("auditAnnotations").invalid(
      auditAnnotations,
      `must not have more than ${auditAnnotationsMax} auditAnnotations`,
    );
  const keys = new Set<string>();
  at.at("auditAnnotations").each(auditAnnotations, ({ key, valueExpression }, annotationAt) => {
    // The audit log has the key with the policy's name as its prefix.
    annotationAt.at("key").optionalText(`${metadata.name ?? ""}/${key}`, labelKeyProblems);
    annotationAt.at("key").unique(key, keys);
    if (valueExpression.trim() === "") annotationAt.at("valueExpression").required("valueExpression is not specified");
  });
}

function validatePolicyStatus(
  { status }: ValidatingAdmissionPolicy,
  _old: ValidatingAdmissionPolicy,
  problems: Problems,
): void {
  validateStatusConditions(status?.conditions, problems.at("status.conditions"));
  problems.at("status.typeChecking.expressionWarnings").each(status?.typeChecking?.expressionWarnings, (entry, at) => {
    at.at("fieldRef").requiredText(entry.fieldRef.trim());
    at.at("warning").requiredText(entry.warning);
  });
}
