// Tests which nodes count when the controller decides whether an outage is too large for evictions.
import type { Node } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { nodeLifecycleController } from "./controller.ts";

const controller = nodeLifecycleController({ monitorGraceMs: 40_000, startupGraceMs: 60_000 });

const node = (name: string, ready: string, labels = {}): Node => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, labels },
  status: { conditions: [{ type: "Ready", status: ready }] },
});

function evictsFromFirst(...nodes: readonly Node[]): boolean {
  const plan = controller.plan(
    tableView(nodes, { indexes: controller.indexes }),
    "down",
    contextAt(noon, { monoMs: 0 }),
  );
  return JSON.stringify(plan.steps).includes("NoExecute");
}

test("a node with the label exclude-disruption does not count as a survivor", () => {
  const excluded = { "node.kubernetes.io/exclude-disruption": "" };
  expect(evictsFromFirst(node("down", "False"), node("up", "True"))).toBe(true);
  expect(evictsFromFirst(node("down", "False"), node("up", "True", excluded))).toBe(false);
});

test("an outage is measured in the node's own zone", () => {
  const zone = (name: string, ...ready: readonly string[]): Node[] =>
    ready.map((status, i) =>
      node(name === "a" && i === 0 ? "down" : `${name}${i}`, status, { "topology.kubernetes.io/zone": name }),
    );
  expect(evictsFromFirst(...zone("a", "False", "False", "False"), ...zone("b", "True"))).toBe(true);
  const others = zone("b", "True", "True", "True", "True");
  expect(evictsFromFirst(...zone("a", "False", "False", "False", "True"), ...others)).toBe(false);
});

test("a fenced node gets no pods, although it reports Ready", () => {
  const ready = node("a", "True");
  const annotations = { "keelson.dev/fence": JSON.stringify({ id: "7", phase: "fenced" }) };
  const stepsFor = (one: Node) =>
    controller.plan(tableView([one], { indexes: controller.indexes }), "a", contextAt(noon, { monoMs: 0 })).steps;
  expect(stepsFor(ready)).toEqual([]);
  expect(stepsFor({ ...ready, metadata: { ...ready.metadata, annotations } })).toMatchObject([
    [{ patch: { spec: { taints: [{ key: "node.kubernetes.io/unreachable", effect: "NoSchedule" }] } } }],
  ]);
});
