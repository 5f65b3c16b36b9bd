// matchConstraints of a policy and matchResources of its bindings: selectors, rules that include and rules that exclude.
import type { MatchResources } from "@keelson/api";
import { matchedKind, ruleMatches, type Target } from "../webhooks/rule.ts";
import { isSelected, type Selectable } from "../webhooks/selection.ts";

type Versioned = Pick<Target, "group" | "version" | "resource">;

/** The kind as which the request matches; undefined if it does not. Without rules, every request matches. */
export function kindInResources<K extends Versioned>(
  match: MatchResources | undefined,
  target: Target,
  kinds: { readonly asked: K; readonly equivalents: readonly K[] },
  about: Selectable,
): K | undefined {
  if (match === undefined) return kinds.asked;
  if (!isSelected(match, about)) return undefined;
  const excluded = match.excludeResourceRules ?? [];
  const all = match.matchPolicy === "Exact" ? [kinds.asked] : [kinds.asked, ...kinds.equivalents];
  const isExcluded = all.some(({ group, version, resource }) =>
    excluded.some((rule) => ruleMatches(rule, { ...target, group, version, resource })),
  );
  if (isExcluded) return undefined;
  const rules = match.resourceRules ?? [];
  return rules.length === 0 ? kinds.asked : matchedKind(rules, target, { ...kinds, policy: match.matchPolicy });
}
