// The strategy of ResourceQuota.
import type { ResourceQuota, ScopedResourceSelectorRequirement } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { type ResourceList, resourceNameProblems, validateResourceAmount } from "../../validation/resources.ts";
import { roundToMilli } from "./resource-list.ts";

const podResources = /^(pods|((requests|limits)\.)?(cpu|memory))$/;

/** The standard resources that each scope can count, and whether it is a property that objects either have or lack. */
const scopeRules: ReadonlyMap<string, { readonly resources: RegExp; readonly isFlag: boolean }> = new Map([
  ["Terminating", { resources: podResources, isFlag: true }],
  ["NotTerminating", { resources: podResources, isFlag: true }],
  ["BestEffort", { resources: /^pods$/, isFlag: true }],
  ["NotBestEffort", { resources: podResources, isFlag: true }],
  ["CrossNamespacePodAffinity", { resources: podResources, isFlag: true }],
  ["PriorityClass", { resources: podResources, isFlag: false }],
  ["VolumeAttributesClass", { resources: /^(persistentvolumeclaims|requests\.storage)$/, isFlag: false }],
]);

const resourceQuotaPrinter = printer<ResourceQuota>(["Name", "Request", "Limit", "Age"], (quota, nowMs) => {
  const used = quota.status?.used ?? {};
  const requests: string[] = [];
  const limits: string[] = [];
  for (const [resource, hard] of Object.entries(quota.status?.hard ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)))
    (resource.startsWith("limits.") ? limits : requests).push(`${resource}: ${used[resource] ?? "0"}/${hard}`);
  return [nameOf(quota), requests.join(", "), limits.join(", "), ageOf(quota, nowMs)];
});

export const resourceQuotaStrategy = defineStrategy<ResourceQuota>({
  defaults: ({ spec, status }) => roundToMilli(spec?.hard, status?.hard, status?.used),
  validate: validateResourceQuota,
  validateUpdate(quota, old, problems) {
    const scopesOf = ({ spec }: ResourceQuota): string[] => [...new Set(spec?.scopes)].sort();
    problems.at("spec.scopes").immutable(scopesOf(quota), scopesOf(old));
  },
  validateStatus({ status }, _old, problems) {
    validateAmounts(status?.hard, problems.at("status.hard"));
    validateAmounts(status?.used, problems.at("status.used"));
  },
  printer: resourceQuotaPrinter,
});

function validateResourceQuota({ spec = {} }: ResourceQuota, problems: Problems): void {
  const { hard = {}, scopes = [] } = spec;
  validateAmounts(hard, problems.at("spec.hard"));
  const scopesAt = problems.at("spec.scopes");
  for (const scope of scopes) if (!scopeRules.has(scope)) scopesAt.invalid(scopes, "unsupported scope");
  scopesAt.invalidAll(scopes, scopeProblems(scopes, hard));

  const expressions = spec.scopeSelector?.matchExpressions ?? [];
  const expressionsAt = problems.at("spec.scopeSelector.matchExpressions");
  for (const expression of expressions) validateScopeExpression(expression, expressionsAt);
  const selected = expressions.map(({ scopeName }) => scopeName);
  expressionsAt.invalidAll(spec.scopeSelector, scopeProblems(selected, hard));
}

function isStandardResource(name: string): boolean {
  return !name.includes("/") && name !== "storage" && resourceNameProblems(name).length === 0;
}

function validateAmounts(amounts: ResourceList = {}, problems: Problems): void {
  for (const [name, amount] of Object.entries(amounts)) {
    const at = problems.key(name);
    at.optionalText(name, resourceNameProblems);
    if (!name.includes("/") && !isStandardResource(name)) at.invalid(name, "must be a standard resource for quota");
    validateResourceAmount(name, amount, at);
  }
}

function scopeProblems(scopes: readonly string[], hard: ResourceList): string[] {
  const standard = Object.keys(hard).filter(isStandardResource);
  const distinct = [...new Set(scopes)];
  const cannotCount = (scope: string): boolean =>
    standard.some((name) => scopeRules.get(scope)?.resources.test(name) === false);
  return [
    ...(distinct.some(cannotCount) ? ["unsupported scope applied to resource"] : []),
    ...(["BestEffort", "Terminating"].some((scope) => distinct.includes(scope) && distinct.includes(`Not${scope}`))
      ? ["conflicting scopes"]
      : []),
  ];
}

function validateScopeExpression(
  { scopeName, operator, values }: ScopedResourceSelectorRequirement,
  at: Problems,
): void {
  const rules = scopeRules.get(scopeName);
  if (rules === undefined) at.at("scopeName").invalid(scopeName, "unsupported scope");
  if (rules?.isFlag === true && operator !== "Exists")
    at.at("operator").invalid(
      operator,
      "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity",
    );
  if (operator === "In" || operator === "NotIn") {
    if (values === undefined)
      at.at("values").required("must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
  } else if (operator !== "Exists" && operator !== "DoesNotExist")
    at.at("operator").invalid(operator, "not a valid selector operator");
  else if (values !== undefined)
    at.at("values").invalid(values, "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
}
