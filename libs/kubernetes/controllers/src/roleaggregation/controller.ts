// ClusterRole aggregation: an aggregated role gets the rules of every role that matches one of its selectors.
import {
  type ClusterRole,
  type ControllerSpec,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PolicyRule,
  resources,
  trigger,
} from "@keelson/api";
import { selectorMatches } from "../shared/labels.ts";
import { sameJson } from "../shared/names.ts";
import { updateOf } from "../shared/update.ts";

const type = resources.clusterroles;

export const roleAggregationController: ControllerSpec = {
  name: "clusterrole-aggregation",
  component: "clusterrole-aggregation-controller",
  triggers: [trigger(type, (_change, view) => view.list(type).filter(isAggregated).map(keyOf))],
  plan: planRole,
};

function planRole(view: ObjectView, key: ObjectKey): Plan {
  const role = view.get(type, key);
  if (role === undefined || !isAggregated(role) || isTerminating(role)) return idlePlan();
  const selectors = role.aggregationRule?.clusterRoleSelectors ?? [];
  const parts = selectors.flatMap((selector) =>
    view.list(type).filter((part) => part !== role && selectorMatches(selector, part.metadata.labels)),
  );
  const rules: PolicyRule[] = [];
  for (const rule of parts.flatMap((part) => part.rules ?? []))
    if (!rules.some((known) => sameJson(known, rule))) rules.push(rule);
  if (sameJson(role.rules ?? [], rules)) return idlePlan();
  const names = [...new Set(parts.map(keyOf))].join(", ");
  return { steps: [[updateOf(type, { ...role, rules })]], why: `the rules of ${names === "" ? "no role" : names}` };
}

function isAggregated({ aggregationRule }: ClusterRole): boolean {
  return (aggregationRule?.clusterRoleSelectors ?? []).length > 0;
}
