// The audit policy: an ordered list of rules. The first matching rule sets a request's audit level; a request that
// matches none is not logged.
import { type ConfigFields, type ConfigResult, dnsSubdomainProblems, readConfigFile } from "@keelson/api";
import type { Attributes } from "@keelson/rest";
import type { AuditLevel, AuditStage } from "./event.ts";

/** The audit level and omissions for one request. */
export type Recording = {
  readonly level: AuditLevel;
  readonly omitStages: ReadonlySet<AuditStage>;
  readonly omitManagedFields: boolean;
};

type Resources = {
  readonly group: string;
  readonly resources: readonly string[];
  readonly resourceNames: readonly string[];
};

type Rule = {
  readonly recording: Recording;
  readonly users: readonly string[];
  readonly userGroups: readonly string[];
  readonly verbs: readonly string[];
  readonly resources: readonly Resources[];
  readonly namespaces: readonly string[];
  readonly nonResourceURLs: readonly string[];
};

export type AuditPolicy = { readonly rules: readonly Rule[] };

const levels = ["None", "Metadata", "Request", "RequestResponse"] as const;
const stages: readonly AuditStage[] = ["RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"];
const nothing: Recording = { level: "None", omitStages: new Set(), omitManagedFields: false };

/** Reads a Policy of audit.k8s.io/v1. */
export function readAuditPolicy(source: string): ConfigResult<AuditPolicy> {
  const read = readConfigFile(source, { group: "audit.k8s.io", kind: "Policy", versions: ["v1"] }, (fields) => {
    fields.has("metadata");
    const omitStages = stagesOf(fields);
    const omitManagedFields = fields.flag("omitManagedFields");
    const rules = fields.children("rules").map((rule) => ruleOf(rule, omitStages, omitManagedFields));
    return { rules };
  });
  return read.ok && read.value.rules.length === 0
    ? { ok: false, problems: ["loaded illegal policy with 0 rules"] }
    : read;
}

function ruleOf(fields: ConfigFields, omitStages: readonly AuditStage[], omitManagedFields: boolean): Rule {
  const rule: Rule = {
    recording: {
      level: fields.oneOf("level", levels),
      omitStages: new Set([...omitStages, ...stagesOf(fields)]),
      omitManagedFields: fields.flag("omitManagedFields", omitManagedFields),
    },
    users: fields.texts("users"),
    userGroups: fields.texts("userGroups"),
    verbs: fields.texts("verbs"),
    resources: fields.children("resources").map(resourcesOf),
    namespaces: fields.texts("namespaces"),
    nonResourceURLs: fields.texts("nonResourceURLs"),
  };
  for (const [index, url] of rule.nonResourceURLs.entries()) {
    const refuse = (why: string): void =>
      fields.refuse(`nonResourceURLs[${index}]`, `Invalid value: ${JSON.stringify(url)}: ${why}`);
    if (url === "*") continue;
    if (!url.startsWith("/")) refuse("non-resource URL rules must begin with a '/' character");
    if (url.slice(0, -1).includes("*"))
      refuse("non-resource URL wildcards '*' must be the final character of the rule");
  }
  if (rule.nonResourceURLs.length > 0 && rule.resources.length + rule.namespaces.length > 0) {
    const shown = JSON.stringify(rule.nonResourceURLs);
    const why = "rules cannot apply to both regular resources and non-resource URLs";
    fields.refuse("nonResourceURLs", `Invalid value: ${shown}: ${why}`);
  }
  return rule;
}

function resourcesOf(fields: ConfigFields): Resources {
  const found = {
    group: fields.text("group"),
    resources: fields.texts("resources"),
    resourceNames: fields.texts("resourceNames"),
  };
  const problems = found.group === "" || found.group === "*" ? [] : dnsSubdomainProblems(found.group);
  if (problems.length > 0)
    fields.refuse("group", `Invalid value: ${JSON.stringify(found.group)}: ${problems.join(",")}`);
  if (found.resourceNames.length > 0 && found.resources.length === 0) {
    const shown = JSON.stringify(found.resourceNames);
    fields.refuse("resourceNames", `Invalid value: ${shown}: using resourceNames requires at least one resource`);
  }
  return found;
}

function stagesOf(fields: ConfigFields): AuditStage[] {
  return fields.texts("omitStages").flatMap((text, index) => {
    const stage = stages.find((known) => known === text);
    if (stage !== undefined) return [stage];
    const why = `allowed stages are ${stages.join(",")}`;
    fields.refuse(`omitStages[${index}]`, `Invalid value: ${JSON.stringify(text)}: ${why}`);
    return [];
  });
}

/** Evaluates the policy for a request, which may be unauthenticated. */
export function recordingOf(policy: AuditPolicy, attributes: Attributes, isAuthenticated = true): Recording {
  return policy.rules.find((rule) => ruleMatches(rule, attributes, isAuthenticated))?.recording ?? nothing;
}

function ruleMatches(rule: Rule, attributes: Attributes, isAuthenticated: boolean): boolean {
  const { user } = attributes;
  if (rule.users.length > 0 && !(isAuthenticated && rule.users.includes(user.name))) return false;
  if (rule.userGroups.length > 0 && !(isAuthenticated && user.groups.some((group) => rule.userGroups.includes(group))))
    return false;
  if (rule.verbs.length > 0 && !rule.verbs.includes(attributes.verb)) return false;
  if (rule.namespaces.length > 0 || rule.resources.length > 0) return matchesResourceRule(rule, attributes);
  if (rule.nonResourceURLs.length === 0) return true;
  return !attributes.isResource && rule.nonResourceURLs.some((url) => pathMatches(url, attributes.path));
}

function matchesResourceRule(rule: Rule, attributes: Attributes): boolean {
  if (!attributes.isResource) return false;
  if (rule.namespaces.length > 0 && !rule.namespaces.includes(attributes.namespace)) return false;
  if (rule.resources.length === 0) return true;
  return rule.resources.some(({ group, resources, resourceNames }) => {
    if (group !== "*" && group !== attributes.group) return false;
    if (resources.length === 0) return true;
    if (resourceNames.length > 0 && !resourceNames.includes(attributes.name)) return false;
    return resources.some((resource) => resourceMatches(resource, attributes));
  });
}

/** `pods` does not match its subresources; `*` matches everything. */
function resourceMatches(pattern: string, { resource, subresource }: Attributes): boolean {
  const whole = subresource === "" ? resource : `${resource}/${subresource}`;
  return (
    pattern === "*" ||
    pattern === whole ||
    pattern === `${resource}/*` ||
    (subresource !== "" && pattern === `*/${subresource}`)
  );
}

function pathMatches(pattern: string, path: string): boolean {
  return pattern === path || (pattern.endsWith("*") && path.startsWith(pattern.slice(0, -1)));
}
