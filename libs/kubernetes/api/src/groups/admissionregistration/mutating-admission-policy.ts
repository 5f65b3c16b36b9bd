// The strategy of MutatingAdmissionPolicy.
import type { MutatingAdmissionPolicy } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultMatch, validateMutatedOperations } from "./matching.ts";
import { paramKindText, validatePolicy } from "./policies.ts";

const patchFields: Readonly<Record<string, "applyConfiguration" | "jsonPatch">> = {
  ApplyConfiguration: "applyConfiguration",
  JSONPatch: "jsonPatch",
};

const mutatingPolicyPrinter = printer<MutatingAdmissionPolicy>(
  ["Name", "#Mutations", "ParamKind", "Age"],
  (entry, nowMs) => [
    nameOf(entry),
    (entry.spec?.mutations ?? []).length,
    paramKindText(entry.spec?.paramKind),
    ageOf(entry, nowMs),
  ],
);

export const mutatingPolicyStrategy = defineStrategy<MutatingAdmissionPolicy>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  validate: validateMutatingPolicy,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.failurePolicy ??= "Fail";
    defaultMatch(spec.matchConstraints);
  },
  printer: mutatingPolicyPrinter,
});

function validateMutatingPolicy({ spec = {} }: MutatingAdmissionPolicy, problems: Problems): void {
  const at = problems.at("spec");
  validatePolicy(spec, at);
  validateMutatedOperations(spec.matchConstraints, at.at("matchConstraints"));
  if ((spec.mutations ?? []).length === 0) at.at("mutations").required("mutations must contain at least one item");
  for (const [index, mutation] of (spec.mutations ?? []).entries()) {
    const where = at.at("mutations").index(index);
    where.at("patchType").oneOf(mutation.patchType, Object.keys(patchFields));
    const wanted = patchFields[mutation.patchType];
    if (wanted === undefined) continue;
    const other = wanted === "jsonPatch" ? "applyConfiguration" : "jsonPatch";
    const when = `specified when patchType is ${mutation.patchType}`;
    if (mutation[wanted] === undefined) where.at(wanted).required(`must be ${when}`);
    if (mutation[other] !== undefined) where.at(other).invalid(`{${other}}`, `must not be ${when}`);
  }
  at.at("reinvocationPolicy").oneOf(spec.reinvocationPolicy, ["IfNeeded", "Never"]);
}
