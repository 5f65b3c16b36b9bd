// Rules for webhook configurations and admission policies, with the paths and texts of upstream's admissionregistration
// validation. Expressions are checked where they can be compiled: in the API server's admission.
import type {
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhook,
  MutatingWebhookConfiguration,
  NamedRuleWithOperations,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
  WebhookClientConfig,
} from "../gen/admissionregistration-v1.ts";
import { dns1035LabelProblems, dnsSubdomainProblems, labelKeyProblems } from "./names.ts";
import type { Problems } from "./problems.ts";
import { validateLabelSelector } from "./selector-validation.ts";

const reviewVersions = ["v1", "v1beta1"] as const;

export function validateWebhooks(
  { webhooks = [] }: MutatingWebhookConfiguration | ValidatingWebhookConfiguration,
  problems: Problems,
): void {
  const names = new Set<string>();
  for (const [index, webhook] of webhooks.entries()) {
    const at = problems.at("webhooks").index(index);
    validateWebhook(webhook, at);
    const { reinvocationPolicy } = webhook as MutatingWebhook;
    if (reinvocationPolicy !== undefined) at.at("reinvocationPolicy").oneOf(reinvocationPolicy, ["IfNeeded", "Never"]);
    if (names.has(webhook.name)) at.at("name").duplicate(webhook.name);
    names.add(webhook.name);
  }
}

function validateWebhook(webhook: ValidatingWebhook, at: Problems): void {
  const { name, rules = [], timeoutSeconds = 10 } = webhook;
  const versions = listOf(webhook.admissionReviewVersions);
  validateQualifiedName(name, at.at("name"));
  for (const [index, rule] of rules.entries()) validateRule(rule, at.at("rules").index(index));
  at.at("failurePolicy").oneOf(webhook.failurePolicy, ["Fail", "Ignore"]);
  at.at("matchPolicy").oneOf(webhook.matchPolicy, ["Equivalent", "Exact"]);
  if ((webhook.sideEffects ?? "") === "") at.at("sideEffects").required("must specify one of None, NoneOnDryRun");
  else at.at("sideEffects").oneOf(webhook.sideEffects, ["None", "NoneOnDryRun"]);
  if (timeoutSeconds < 1 || timeoutSeconds > 30)
    at.at("timeoutSeconds").invalid(timeoutSeconds, "the timeout value must be between 1 and 30 seconds");
  validateLabelSelector(webhook.namespaceSelector, at.at("namespaceSelector"));
  validateLabelSelector(webhook.objectSelector, at.at("objectSelector"));
  validateClientConfig(webhook.clientConfig, at.at("clientConfig"));
  validateConditions(webhook.matchConditions ?? [], at.at("matchConditions"));
  if (versions.length === 0)
    at.at("admissionReviewVersions").required(`must specify one of ${reviewVersions.join(", ")}`);
  else if (!versions.some((version) => reviewVersions.some((known) => known === version)))
    at.at("admissionReviewVersions").invalid(versions, `must include at least one of ${reviewVersions.join(", ")}`);
  for (const [index, version] of versions.entries()) {
    const where = at.at("admissionReviewVersions").index(index);
    if (versions.indexOf(version) < index) where.invalid(version, "duplicate version");
    else where.invalidAll(version, dns1035LabelProblems(version));
  }
}

/** A list that the client left out is null, as Go writes it. */
function listOf(list: readonly string[] | null): readonly string[] {
  return list ?? [];
}

function validateQualifiedName(name: string, at: Problems): void {
  if (name === "") return at.required();
  at.invalidAll(name, dnsSubdomainProblems(name));
  if (name.split(".").length < 3) at.invalid(name, "should be a domain with at least three segments separated by dots");
}

function validateRule(rule: NamedRuleWithOperations, at: Problems): void {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope = "*" } = rule;
  if (operations.length === 0) at.at("operations").required();
  validateWildcard(operations, at.at("operations"), "operations");
  for (const [index, operation] of operations.entries())
    at.at("operations").index(index).oneOf(operation, ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"]);
  if (apiGroups.length === 0) at.at("apiGroups").required();
  validateWildcard(apiGroups, at.at("apiGroups"), "API groups");
  if (apiVersions.length === 0) at.at("apiVersions").required();
  validateWildcard(apiVersions, at.at("apiVersions"), "API versions");
  if (resources.length === 0) at.at("resources").required();
  if (resources.length > 1 && resources.includes("*/*"))
    at.at("resources").invalid(resources, "if '*/*' is present, must not specify other resources");
  if (resources.includes("*") && resources.some((resource) => resource !== "*" && !resource.includes("/")))
    at.at("resources").invalid(resources, "if '*' is present, must not specify other resources without subresources");
  at.at("scope").oneOf(scope, ["*", "Cluster", "Namespaced"]);
}

function validateWildcard(values: readonly string[], at: Problems, what: string): void {
  if (values.length > 1 && values.includes("*"))
    at.invalid(values, `if '*' is present, must not specify other ${what}`);
}

function validateClientConfig({ url, service }: WebhookClientConfig, at: Problems): void {
  if ((url === undefined) === (service === undefined)) return at.required("exactly one of url or service is required");
  if (url !== undefined) return validateUrl(url, at.at("url"));
  const where = at.at("service");
  if ((service?.name ?? "") === "") where.at("name").required("service name is required");
  if ((service?.namespace ?? "") === "") where.at("namespace").required("service namespace is required");
  const { port = 443, path = "/" } = service ?? {};
  if (port < 1 || port > 65_535)
    where.at("port").invalid(port, "port is not valid: must be between 1 and 65535, inclusive");
  if (!path.startsWith("/")) where.at("path").invalid(path, "must start with a '/'");
}

function validateUrl(url: string, at: Problems): void {
  const form = "; desired format: https://host[/path]";
  const [, scheme = "", rest = ""] = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(.*)$/s.exec(url) ?? [];
  const [, authority = ""] = /^\/\/([^/?#]*)/.exec(rest) ?? [];
  if (scheme.toLowerCase() !== "https") at.invalid(scheme, `'https' is the only allowed URL scheme${form}`);
  if (authority.replace(/^.*@/, "") === "") at.invalid("", `host must be specified${form}`);
  if (authority.includes("@"))
    at.invalid(authority.replace(/@.*$/, ""), "user information is not permitted in the URL");
  const [beforeFragment = "", ...fragment] = rest.split("#");
  if (fragment.length > 0) at.invalid(fragment.join("#"), "fragments are not permitted in the URL");
  if (beforeFragment.includes("?"))
    at.invalid(beforeFragment.replace(/^[^?]*\?/, ""), "query parameters are not permitted in the URL");
}

function validateConditions(
  conditions: readonly { readonly name: string; readonly expression: string }[],
  at: Problems,
): void {
  if (conditions.length > 64) at.tooMany(conditions.length, 64);
  const names = new Set<string>();
  for (const [index, { name, expression }] of conditions.entries()) {
    const where = at.index(index);
    if (name === "") where.at("name").required();
    else where.at("name").invalidAll(name, labelKeyProblems(name));
    if (names.has(name)) where.at("name").duplicate(name);
    names.add(name);
    if (expression.trim() === "") where.at("expression").required();
  }
}

function validateMatch(match: MatchResources | undefined, at: Problems): void {
  if (match === undefined) return;
  validateLabelSelector(match.namespaceSelector, at.at("namespaceSelector"));
  validateLabelSelector(match.objectSelector, at.at("objectSelector"));
  at.at("matchPolicy").oneOf(match.matchPolicy, ["Equivalent", "Exact"]);
  for (const name of ["resourceRules", "excludeResourceRules"] as const)
    for (const [index, rule] of (match[name] ?? []).entries()) validateRule(rule, at.at(name).index(index));
}

type AnyPolicySpec = NonNullable<ValidatingAdmissionPolicy["spec"] | MutatingAdmissionPolicy["spec"]>;

/** Validates the fields common to validating and mutating policies. */
function validatePolicy(spec: AnyPolicySpec, at: Problems): void {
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

export function validateAdmissionPolicy({ spec = {} }: ValidatingAdmissionPolicy, problems: Problems): void {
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

const patchFields: Readonly<Record<string, "applyConfiguration" | "jsonPatch">> = {
  ApplyConfiguration: "applyConfiguration",
  JSONPatch: "jsonPatch",
};

export function validateMutatingPolicy({ spec = {} }: MutatingAdmissionPolicy, problems: Problems): void {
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

/** DELETE cannot be mutated. `*` and `CONNECT` are allowed, as upstream does. */
function validateMutatedOperations(match: MatchResources | undefined, at: Problems): void {
  for (const { operations } of match?.resourceRules ?? [])
    for (const operation of operations ?? [])
      at.at("resourceRules").at("operations").oneOf(operation, ["*", "CONNECT", "CREATE", "UPDATE"]);
}

export function validateAdmissionPolicyBinding({ spec }: ValidatingAdmissionPolicyBinding, problems: Problems): void {
  const at = problems.at("spec");
  validateBinding(spec, at);
  const { validationActions: actions = [] } = spec;
  if (actions.length === 0) at.at("validationActions").required("at least one validation action is required");
  for (const [index, action] of actions.entries()) {
    const where = at.at("validationActions").index(index);
    if (actions.indexOf(action) < index) where.duplicate(action);
    else where.oneOf(action, ["Audit", "Deny", "Warn"]);
  }
  if (actions.includes("Deny") && actions.includes("Warn"))
    at.at("validationActions").invalid(
      actions,
      "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)",
    );
}

export function validateMutatingPolicyBinding({ spec = {} }: MutatingAdmissionPolicyBinding, problems: Problems): void {
  validateBinding(spec, problems.at("spec"));
  validateMutatedOperations(spec.matchResources, problems.at("spec").at("matchResources"));
}

/** Validates the fields common to both kinds of policy binding. */
function validateBinding(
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
