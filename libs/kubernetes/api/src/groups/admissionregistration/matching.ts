// The rules and conditions by which webhooks and policies match requests.
import type { MatchResources, NamedRuleWithOperations } from "../../gen/admissionregistration-v1.ts";
import type { Draft } from "../../object/json.ts";
import { dnsSubdomainProblems, labelKeyProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";

export function defaultMatch(match: Draft<MatchResources> | undefined): void {
  if (match === undefined) return;
  match.matchPolicy ??= "Equivalent";
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])]) rule.scope ??= "*";
}

/** A list that the client left out is null, as Go writes it. */
export function listOf(list: readonly string[] | null): readonly string[] {
  return list ?? [];
}

export function validateQualifiedName(name: string, at: Problems): void {
  if (name === "") return at.required();
  at.invalidAll(name, dnsSubdomainProblems(name));
  if (name.split(".").length < 3) at.invalid(name, "should be a domain with at least three segments separated by dots");
}

export function validateRule(rule: NamedRuleWithOperations, at: Problems): void {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope = "*" } = rule;
  if (operations.length === 0) at.at("operations").required();
  validateWildcard(operations, at.at("operations"), "operations");
  for (const [index, operation] of operations.entries())
    at.at("operations").index(index).optionalOneOf(operation, ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"]);
  if (apiGroups.length === 0) at.at("apiGroups").required();
  validateWildcard(apiGroups, at.at("apiGroups"), "API groups");
  if (apiVersions.length === 0) at.at("apiVersions").required();
  validateWildcard(apiVersions, at.at("apiVersions"), "API versions");
  at.at("apiVersions").each(apiVersions, (version, versionAt) => versionAt.requiredText(version));
  validateResources(resources, at.at("resources"));
  const names = new Set<string>();
  at.at("resourceNames").each(rule.resourceNames, (name, nameAt) => {
    nameAt.optionalText(name, pathSegmentProblems);
    nameAt.unique(name, names);
  });
  at.at("scope").optionalOneOf(scope, ["*", "Cluster", "Namespaced"]);
}

function validateResources(resources: readonly string[], at: Problems): void {
  if (resources.length === 0) at.required();
  const earlier = new Set<string>();
  at.each(resources, (resource, resourceAt) => {
    resourceAt.requiredText(resource);
    const [, parent, subresource] = /^([^/]*)\/(.*)$/s.exec(resource) ?? [];
    for (const wildcard of parent === undefined ? [] : [`${parent}/*`, `*/${subresource}`])
      if (earlier.has(wildcard))
        resourceAt.invalid(resource, `if '${wildcard}' is present, must not specify ${resource}`);
    earlier.add(resource);
  });
  if (resources.length > 1 && earlier.has("*/*"))
    at.invalid(resources, "if '*/*' is present, must not specify other resources");
  if (earlier.has("*") && resources.some((resource) => resource !== "*" && !resource.includes("/")))
    at.invalid(resources, "if '*' is present, must not specify other resources without subresources");
}

function validateWildcard(values: readonly string[], at: Problems, what: string): void {
  if (values.length > 1 && values.includes("*"))
    at.invalid(values, `if '*' is present, must not specify other ${what}`);
}

export function validateConditions(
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

export function validateMatch(match: MatchResources | undefined, at: Problems): void {
  if (match === undefined) return;
  validateLabelSelector(match.namespaceSelector, at.at("namespaceSelector"));
  validateLabelSelector(match.objectSelector, at.at("objectSelector"));
  at.at("matchPolicy").optionalOneOf(match.matchPolicy, ["Equivalent", "Exact"]);
  for (const name of ["resourceRules", "excludeResourceRules"] as const)
    for (const [index, rule] of (match[name] ?? []).entries()) validateRule(rule, at.at(name).index(index));
}

/** DELETE cannot be mutated. `*` and `CONNECT` are allowed, as upstream does. */
export function validateMutatedOperations(match: MatchResources | undefined, at: Problems): void {
  for (const { operations } of match?.resourceRules ?? [])
    for (const operation of operations ?? [])
      at.at("resourceRules").at("operations").optionalOneOf(operation, ["*", "CONNECT", "CREATE", "UPDATE"]);
}
