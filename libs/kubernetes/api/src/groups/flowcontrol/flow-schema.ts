// The strategy of FlowSchema.
import type { FlowSchema, PolicyRulesWithSubjects, ResourcePolicyRule, Subject } from "../../gen/flowcontrol-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateConditionTypes } from "./conditions.ts";
import { mandatorySchemas } from "./mandatory.ts";

const precedenceMax = 10_000;
const supportedVerbs = ["create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch"];
const subjectFields = [
  ["Group", "group"],
  ["ServiceAccount", "serviceAccount"],
  ["User", "user"],
] as const;

const flowSchemaPrinter = printer<FlowSchema>(
  ["Name", "PriorityLevel", "#MatchingPrecedence", "DistinguisherMethod", "Age", "MissingPL"],
  (schema, nowMs) => {
    const dangling = schema.status?.conditions?.find((condition) => condition.type === "Dangling");
    const method = schema.spec?.distinguisherMethod?.type ?? none;
    return [
      nameOf(schema),
      schema.spec?.priorityLevelConfiguration.name ?? none,
      schema.spec?.matchingPrecedence ?? 0,
      method,
      ageOf(schema, nowMs),
      dangling?.status ?? "?",
    ];
  },
);

export const flowSchemaStrategy = defineStrategy<FlowSchema>({
  hasGeneration: true,
  defaults(schema) {
    (schema.spec ??= { priorityLevelConfiguration: { name: "" } }).matchingPrecedence ||= 1000;
  },
  statusKeeps: clientMetadata,
  validate: validateFlowSchema,
  validateStatus: validateConditionTypes,
  printer: flowSchemaPrinter,
});

function validateFlowSchema({ metadata: { name = "" }, spec }: FlowSchema, problems: Problems): void {
  const {
    matchingPrecedence: precedence = 0,
    distinguisherMethod,
    priorityLevelConfiguration: level,
    rules,
  } = spec ?? {};
  const at = problems.at("spec");
  if (precedence <= 0) at.at("matchingPrecedence").invalid(precedence, "must be a positive value");
  if (precedence > precedenceMax)
    at.at("matchingPrecedence").invalid(precedence, `must not be greater than ${precedenceMax}`);
  if (precedence === 1 && name !== "exempt")
    at.at("matchingPrecedence").invalid(precedence, "only the schema named 'exempt' may have matchingPrecedence 1");
  at.at("distinguisherMethod.type").optionalOneOf(distinguisherMethod?.type, ["ByNamespace", "ByUser"]);
  if (level?.name) at.at("priorityLevelConfiguration.name").optionalText(level.name, dnsSubdomainProblems);
  else at.at("priorityLevelConfiguration.name").required("must reference a priority level");
  at.at("rules").each(rules, validateRule);
  if (!jsonEqual(mandatorySchemas.get(name) ?? spec, spec))
    at.invalid(spec, `spec of '${name}' must equal the fixed value`);
}

function validateRule({ subjects, resourceRules, nonResourceRules }: PolicyRulesWithSubjects, at: Problems): void {
  if ((subjects ?? []).length === 0) at.at("subjects").required("subjects must contain at least one value");
  at.at("subjects").each(subjects, validateSubject);
  if (resourceRules === undefined && nonResourceRules === undefined)
    at.required("at least one of resourceRules and nonResourceRules has to be non-empty");
  at.at("resourceRules").each(resourceRules, validateResourceRule);
  at.at("nonResourceRules").each(nonResourceRules, ({ verbs, nonResourceURLs: urls }, ruleAt) => {
    validateVerbs(verbs, ruleAt.at("verbs"));
    const urlsAt = ruleAt.at("nonResourceURLs");
    if ((urls ?? []).length === 0) urlsAt.required("nonResourceURLs must contain at least one value");
    urlsAt.each(namedItems(urls, "non-resource URLs", urlsAt), (url, urlAt) => urlAt.optionalText(url, urlProblems));
  });
}

function validateSubject(subject: Subject, problems: Problems): void {
  const kinds = subjectFields.map(([kind]): string => kind);
  if (!kinds.includes(subject.kind)) return problems.at("kind").notSupported(subject.kind, kinds);
  for (const [kind, field] of subjectFields) {
    const at = problems.at(field);
    if (kind !== subject.kind) {
      if (subject[field] !== undefined) at.forbidden(`${field} is forbidden when subject kind is not '${kind}'`);
    } else if (subject[field] === undefined) at.required(`${field} is required when subject kind is '${kind}'`);
    else at.at("name").requiredText(subject[field].name);
  }
  if (subject.kind !== "ServiceAccount" || subject.serviceAccount === undefined) return;
  const { name, namespace } = subject.serviceAccount;
  if (name !== "" && name !== "*") problems.at("serviceAccount.name").optionalText(name, dnsSubdomainProblems);
  if (namespace === "") problems.at("serviceAccount.namespace").required("must specify namespace for service account");
  else problems.at("serviceAccount.namespace").optionalText(namespace, dnsLabelProblems);
}

function validateResourceRule(rule: ResourcePolicyRule, problems: Problems): void {
  validateVerbs(rule.verbs, problems.at("verbs"));
  for (const [field, noun] of [
    ["apiGroups", "api group"],
    ["resources", "resource"],
  ] as const) {
    if ((rule[field] ?? []).length === 0)
      problems.at(field).required(`resource rules must supply at least one ${noun}`);
    namedItems(rule[field], `${noun}s`, problems.at(field));
  }
  const at = problems.at("namespaces");
  if ((rule.namespaces ?? []).length === 0 && rule.clusterScope !== true)
    at.required("resource rules that are not cluster scoped must supply at least one namespace");
  at.each(namedItems(rule.namespaces, "namespaces", at), (namespace, namespaceAt) => {
    for (const problem of dnsLabelProblems(namespace))
      namespaceAt.invalid(namespace, `each member of this list must be '*' or a DNS-1123 label; ${problem}`);
  });
}

function validateVerbs(verbs: readonly string[] | null, at: Problems): void {
  if ((verbs ?? []).length === 0) at.required("verbs must contain at least one value");
  if (namedItems(verbs, "verbs", at).some((verb) => !supportedVerbs.includes(verb)))
    at.notSupported(verbs, supportedVerbs);
}

/** The items of a list without `*`. A list with `*` has none, and may have no other item. */
function namedItems(list: readonly string[] | null | undefined, noun: string, at: Problems): readonly string[] {
  if (list?.includes("*") !== true) return list ?? [];
  if (list.length > 1) at.invalid(list, `if '*' is present, must not specify other ${noun}`);
  return [];
}

function urlProblems(url: string): string[] {
  if (url === "") return ["must not be empty"];
  if (!url.startsWith("/")) return ["must start with slash"];
  if (url.includes(" ")) return ["must not contain white-space"];
  if (url.includes("//")) return ["must not contain double slash"];
  return url.replace(/\/\*$/, "").includes("*") ? ["wildcard can only do suffix matching"] : [];
}
