// Matches requests against the rules of webhooks and admission policies, by operation, group, version, resource,
// subresource and scope. Follows upstream's rules matcher.
import type { NamedRuleWithOperations } from "@keelson/api";

export type Operation = "CREATE" | "UPDATE" | "DELETE" | "CONNECT";

/** The request attributes that rules match on. */
export type Target = {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespaced: boolean;
  readonly name: string;
  readonly operation: Operation;
};

/** Whether `rule` matches `target`. An absent scope or resourceNames matches everything. */
export function ruleMatches(rule: NamedRuleWithOperations, target: Target): boolean {
  return (
    has(rule.operations, target.operation) &&
    has(rule.apiGroups, target.group) &&
    has(rule.apiVersions, target.version) &&
    scopeMatches(rule.scope, target.namespaced) &&
    (rule.resources ?? []).some((resource) => resourceMatches(resource, target)) &&
    ((rule.resourceNames ?? []).length === 0 || (rule.resourceNames ?? []).includes(target.name))
  );
}

function has(allowed: readonly string[] | undefined, value: string): boolean {
  return allowed?.some((one) => one === "*" || one === value) ?? false;
}

function scopeMatches(scope: string | undefined, namespaced: boolean): boolean {
  if (scope === "Namespaced") return namespaced;
  return scope === "Cluster" ? !namespaced : true;
}

/** Matches `pods`, `pods/status`, `pods/*`, `*` or `x/scale`. The part after the slash is the subresource. */
function resourceMatches(text: string, { resource, subresource }: Target): boolean {
  const [name = "", sub = ""] = text.split("/", 2);
  return (name === "*" || name === resource) && (sub === "*" || sub === subresource);
}

/**
 * The kind under which the first matching rule sees the request: `asked` itself or, with matchPolicy Equivalent, another
 * version of it. Undefined when no rule matches.
 */
export function matchedKind<K extends Pick<Target, "group" | "version" | "resource">>(
  rules: readonly NamedRuleWithOperations[],
  target: Target,
  kinds: { readonly asked: K; readonly equivalents: readonly K[]; readonly policy: string | undefined },
): K | undefined {
  if (rules.some((rule) => ruleMatches(rule, target))) return kinds.asked;
  if (kinds.policy === "Exact") return undefined;
  for (const rule of rules) {
    const found = kinds.equivalents.find(({ group, version, resource }) =>
      ruleMatches(rule, { ...target, group, version, resource }),
    );
    if (found !== undefined) return found;
  }
  return undefined;
}
