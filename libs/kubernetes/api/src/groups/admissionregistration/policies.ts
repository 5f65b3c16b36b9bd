// Validation and columns that both kinds of admission policy, and their bindings, share.
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ParamKind,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from "../../gen/admissionregistration-v1.ts";
import { ageOf, nameOf, printer, unset } from "../../tables/printer.ts";
import { dns1035LabelProblems, dnsSubdomainProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";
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
  at.at("failurePolicy").optionalOneOf(spec.failurePolicy, ["Fail", "Ignore"]);
  if (spec.matchConstraints === undefined) at.at("matchConstraints").required();
  else if ((spec.matchConstraints.resourceRules ?? []).length === 0)
    at.at("matchConstraints").at("resourceRules").required();
  validateMatch(spec.matchConstraints, at.at("matchConstraints"));
  if (spec.paramKind !== undefined) validateParamKind(spec.paramKind, at.at("paramKind"));
  validateConditions(spec.matchConditions ?? [], at.at("matchConditions"));
  at.at("variables").each(spec.variables, ({ name, expression }, variableAt) => {
    if (name.trim() === "") variableAt.at("name").required("name is not specified");
    else if (!/^[A-Za-z_]\w*$/.test(name)) variableAt.at("name").invalid(name, "must be a valid CEL identifier");
    if (expression.trim() === "") variableAt.at("expression").required("expression is not specified");
  });
}

function validateParamKind({ apiVersion = "", kind }: ParamKind, at: Problems): void {
  at.at("kind").requiredText(kind, (name) =>
    dns1035LabelProblems(name.toLowerCase()).map(
      (problem) => `may have mixed case, but should otherwise match: ${problem}`,
    ),
  );
  const versionAt = at.at("apiVersion");
  const [version = "", group, ...more] = apiVersion.split("/").reverse();
  if (apiVersion === "") return versionAt.required();
  if (more.length > 0) return versionAt.invalid(apiVersion, `unexpected GroupVersion string: ${apiVersion}`);
  versionAt.optionalText(group || undefined, dnsSubdomainProblems);
  if (version === "") versionAt.invalid(apiVersion, "version must be specified");
  else versionAt.optionalText(version, dns1035LabelProblems);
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
  const { name, selector } = paramRef;
  at.at("paramRef.name").optionalText(name, pathSegmentProblems);
  validateLabelSelector(selector, at.at("paramRef.selector"));
  if (name === undefined && selector === undefined)
    at.at("paramRef").required("one of name or selector must be specified");
  if (name !== undefined && selector !== undefined)
    for (const field of ["name", "selector"])
      at.at("paramRef").at(field).forbidden("name and selector are mutually exclusive");
  if ((paramRef.parameterNotFoundAction ?? "") === "") at.at("paramRef").at("parameterNotFoundAction").required();
  else at.at("paramRef").at("parameterNotFoundAction").oneInOrder(paramRef.parameterNotFoundAction, ["Deny", "Allow"]);
}

export function paramKindText(kind: ParamKind | undefined): string {
  return kind === undefined ? unset : `${kind.apiVersion ?? ""}/${kind.kind ?? ""}`;
}
