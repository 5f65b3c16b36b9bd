// Proves that an aggregated role has the rules of the roles it selects, each once, and no others.
import type { ClusterRole, PolicyRule } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { roleAggregationController } from "./controller.ts";

const may = (...verbs: readonly string[]): PolicyRule => ({ apiGroups: [""], resources: ["pods"], verbs });
const role = (name: string, labels: Record<string, string>, rules: readonly PolicyRule[]): ClusterRole => ({
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "ClusterRole",
  metadata: { name, labels },
  rules,
});
const selector = { matchLabels: { "to-all": "true" } };
const all = (rules: readonly PolicyRule[]): ClusterRole => ({
  ...role("all", { "to-all": "true" }, rules),
  aggregationRule: { clusterRoleSelectors: [selector] },
});
const rulesOf = (...roles: readonly ClusterRole[]): unknown => {
  const [step] = roleAggregationController.plan(tableView(roles), "all", contextAt()).steps;
  return step?.[0]?.verb === "update" ? (step[0].object as ClusterRole).rules : undefined;
};

it("an aggregated role has the rules of the roles it selects", () => {
  const parts = [
    role("a", { "to-all": "true" }, [may("get"), may("list")]),
    role("b", { "to-all": "true" }, [may("list"), may("watch")]),
    role("c", {}, [may("delete")]),
  ];
  const together = [may("get"), may("list"), may("watch")];
  expect(rulesOf(all([may("delete")]), ...parts)).toEqual(together);
  expect(rulesOf(all(together), ...parts)).toBeUndefined();
  expect(rulesOf(all(together))).toEqual([]);
  expect(roleAggregationController.plan(tableView(parts), "a", contextAt()).steps).toEqual([]);
});
