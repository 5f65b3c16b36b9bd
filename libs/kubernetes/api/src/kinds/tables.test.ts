// Tests that a kind of Keelson's own gets the rows that the import makes for a kind of the same shape.
import { expect, test } from "vitest";
import type { KeelsonKind } from "./keelson-kinds.ts";
import { tables, withKind } from "./tables.ts";

const budget: KeelsonKind = {
  group: "policy.keelson.io",
  version: "v1",
  kind: "PodDisruptionBudget",
  resource: "poddisruptionbudgets",
  namespaced: true,
  shortNames: ["pdb"],
  spec: { minAvailable: "int32" },
  status: {},
};

test("its rows are like upstream's", () => {
  const { kinds, definitions } = withKind({ kinds: [], definitions: {} }, budget);
  expect(kinds).toEqual([{ ...tables.kinds.find(({ kind }) => kind === budget.kind), group: budget.group }]);
  for (const kind of [budget.kind, `${budget.kind}List`]) {
    const name = `policy.v1.${kind}`;
    expect(definitions[name]).toEqual({ ...tables.definitions[name], gvk: [budget.group, "v1", kind] });
  }
  expect(definitions["policy.v1.PodDisruptionBudgetSpec"]).toEqual({ fields: budget.spec });
});

test("it cannot take the store keys or the definitions of another kind", () => {
  expect(() => withKind(tables, budget)).toThrow("the resource name poddisruptionbudgets is new");
  expect(() => withKind(tables, { ...budget, resource: "budgets" })).toThrow("policy.v1.PodDisruptionBudget is new");
});
