// Tests which pods the cluster's default failover annotates, and that a pod learns if its node does not fence it.
import type { Plan, PodSpec } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { type DefaultFailover, podFailoverController } from "./pod-failover.ts";

const failover = "keelson.dev/failover";
const byDefault = "keelson.dev/failover-by-default";

type Case = { readonly annotations?: object; readonly spec?: Partial<PodSpec>; readonly owner?: string };

function planner(setting: DefaultFailover, { annotations, spec, owner = "StatefulSet" }: Case) {
  const named = (name: string) => ({ namespace: "default", name, uid: name });
  const ownerReferences = [{ apiVersion: "apps/v1", kind: owner, name: "app", uid: "app", controller: true }];
  const objects = [
    ...["a", "b"].map((name) => ({ apiVersion: "v1", kind: "Node", metadata: { name } })),
    { apiVersion: "apps/v1", kind: "ReplicaSet", metadata: named("app"), spec: { template: { spec: {} } } },
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...named("pod"), ownerReferences, annotations: { ...annotations } },
      spec: { containers: [], nodeName: "a", ...spec },
      status: { phase: "Running" },
    },
  ];
  return (afterMs = 0, memory?: unknown): Plan =>
    podFailoverController(setting).plan(tableView(objects), "default/pod", contextAt(noon + afterMs, { memory }));
}

const annotating = (annotations: object) => [[{ patch: { metadata: { annotations } } }]];

test("the default annotates a StatefulSet's pod, and takes only its own annotation back", () => {
  const own = { [failover]: "fence", [byDefault]: "true" };
  expect(planner("fence", {})().steps).toMatchObject(annotating(own));
  expect(planner("fence", { annotations: own })().steps).toEqual([]);
  expect(planner("none", { annotations: own })().steps).toMatchObject(
    annotating({ [failover]: null, [byDefault]: null }),
  );
  expect(planner("none", { annotations: { [failover]: "fence" } })().steps).toEqual([]);
});

test.for<[string, Case]>([
  ["may run twice", { owner: "ReplicaSet" }],
  ["belongs to a DaemonSet", { owner: "DaemonSet" }],
  ["has opted out", { annotations: { [failover]: "none" } }],
  ["cannot be fenced", { spec: { hostNetwork: true } }],
  ["no other node suits", { spec: { nodeSelector: { disk: "ssd" } } }],
  ["tolerates a lost node for ever", { spec: { tolerations: [{ operator: "Exists" }] } }],
])("the default leaves out a pod that %s", ([, given]) => {
  expect(planner("fence", given)().steps).toEqual([]);
});

test("a pod that its node has not declared for 30 s is told so, once", () => {
  const plan = planner("none", { annotations: { [failover]: "fence" } });
  const first = plan();
  const second = plan(30_000, first.memory);
  expect([first.events ?? [], plan(60_000, second.memory).events]).toEqual([[], []]);
  expect(second.events).toMatchObject([{ reason: "NotFenced", message: expect.stringContaining("does not fence it") }]);
});
