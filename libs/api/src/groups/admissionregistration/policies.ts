// Validation and columns that both kinds of admission policy, and their bindings, share.
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ParamKind,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from "../../gen/admissionregistration-v1.ts";
import { ageOf, nameOf, printer, unset } from "../../tables/printer.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateConditions, validateMatch } from "./matching.ts";

type AnyPolicySpec = NonNullable<ValidatingAdmissionPolicy["spec"] | MutatingAdmissionPolicy["spec"]>;

export const admissionPolicyBindingPrinter = printer<ValidatingAdmissionPolicyBinding>(
  ["Name", "PolicyName", "ParamRef", "Age"],
  (entry, nowMs) => {
    const reference = entry.spec?.paramRef;
    const place = reference?.namespace === undefined ? "*" : reference.namespace;
    const text = reference === undefined ? unset : `${place}/${reference.name ?? "*"}`;
    return [nameOf(entry), entry.spec?.policyName ?? "", text, ageOf(entry, nowMs)];
  },
);

/** Validates the fields common to validating and mutating policies. */
export function validatePolicy(spec: AnyPolicySpec, at: Problems): void {
  at.at("failurePolicy").oneOf(spec.failurePolicy, ["Fail", "Ignore"]);
  if (spec.matchConstraints === undefined) at.at("matchConstraints").required();
  else if ((spec.matchConstraints.resourceRules ?? []).length === 0)
    at.at("matchConstraints").at("resourceRules").required();
  validateMatch(spec.matchConstraints, at.at("matchConstraints"));
  if (spec.paramKind !== undefined) {
    if ((spec.paramKind.apiVersion ?? "") === "") at.at("paramKind").at("apiVersion").required();
    if ((spec.paramKind.kind ?? "") === "") at.at("paramKind").at("kind").required();
  }
  validateConditions(spec.matchConditions ?? [], at.at("matchConditions"));
  const names = new Set<string>();
  for (const [index, { name }] of (spec.variables ?? []).entries()) {
    const where = at.at("variables").index(index).at("name");
    if (name === "") where.required("name is not specified");
    else if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) where.invalid(name, "name is not a valid CEL identifier");
    if (names.has(name)) where.duplicate(name);
    names.add(name);
  }
}

/** Validates the fields common to both kinds of policy binding. */
export function validateBinding(
  { policyName = "", matchResources, paramRef }: NonNullable<MutatingAdmissionPolicyBinding["spec"]>,
  at: Problems,
): void {
  if (policyName === "") at.at("policyName").required();
  else at.at("policyName").invalidAll(policyName, dnsSubdomainProblems(policyName));
  validateMatch(matchResources, at.at("matchResources"));
  if (paramRef === undefined) return;
  const isNamed = (paramRef.name ?? "") !== "";
  if (isNamed === (paramRef.selector !== undefined))
    at.at("paramRef").at("name").required("one of name or selector must be specified");
  if ((paramRef.parameterNotFoundAction ?? "") === "") at.at("paramRef").at("parameterNotFoundAction").required();
  else at.at("paramRef").at("parameterNotFoundAction").oneOf(paramRef.parameterNotFoundAction, ["Allow", "Deny"]);
}

export function paramKindText(kind: ParamKind | undefined): string {
  return kind === undefined ? unset : `${kind.apiVersion ?? ""}/${kind.kind ?? ""}`;
}
