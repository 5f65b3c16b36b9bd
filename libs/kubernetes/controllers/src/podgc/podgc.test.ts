// Tests which pods the pod garbage collector removes.
import type { Node, ObjectLike, Plan, Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { finishedPodsMax } from "../limits.ts";
import { podGarbageCollector } from "./controller.ts";

const deletionTimestamp = new Date(noon).toISOString();

function pod(name: string, { metadata, ...more }: Partial<Pod> = {}): Pod {
  return { apiVersion: "v1", kind: "Pod", metadata: { namespace: "a", name, uid: name, ...metadata }, ...more };
}

function plan(objects: readonly ObjectLike[], key = "a/p", memory?: unknown): Plan {
  const view = tableView(objects, { indexes: podGarbageCollector.indexes });
  return podGarbageCollector.plan(view, key, contextAt(noon, { memory }));
}

const verbs = ({ steps }: Plan): readonly string[] => steps.flat().map(({ verb }) => verb);

it("a terminating pod that was never scheduled is failed once", () => {
  const metadata = { deletionTimestamp, deletionGracePeriodSeconds: 0 };
  expect(plan([pod("p", { metadata })]).steps[0]).toMatchObject([{ patch: { status: { phase: "Failed" } } }]);
  expect(verbs(plan([pod("p", { metadata, status: { phase: "Failed" } })]))).toEqual([]);
});

it.each([
  ["Unknown", "node.kubernetes.io/out-of-service", true, ["patch", "delete"]],
  ["Unknown", "node.kubernetes.io/out-of-service", false, []],
  ["True", "node.kubernetes.io/out-of-service", true, []],
  ["Unknown", "node.kubernetes.io/unreachable", true, []],
])("on a node with Ready=%s and the taint %s, terminating: %s", (status, key, isTerminating, expected) => {
  const node: Node = {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "n" },
    spec: { taints: [{ key, effect: "NoExecute" }] },
    status: { conditions: [{ type: "Ready", status }] },
  };
  const bound = pod("p", {
    metadata: isTerminating ? { deletionTimestamp } : {},
    spec: { nodeName: "n", containers: [] },
  });
  expect(verbs(plan([node, bound]))).toEqual(expected);
});

it("finished pods beyond the limit are deleted, evicted ones first, then the oldest", () => {
  const created = (second: number) => ({ creationTimestamp: new Date(noon + second * 1_000).toISOString() });
  const pods = [
    ...Array.from({ length: finishedPodsMax + 1 }, (_, i) =>
      pod(`p${i}`, { metadata: created(i), status: { phase: "Succeeded" } }),
    ),
    pod("evicted", { metadata: created(1e6), status: { phase: "Failed", reason: "Evicted" } }),
    pod("running", { metadata: created(-1), status: { phase: "Running" } }),
  ];
  const first = plan(pods, "finished");
  expect(first.steps).toMatchObject([[{ key: "a/evicted" }, { key: "a/p0" }]]);
  expect(plan(pods, "finished", first.memory)).toMatchObject({ steps: [], wakeAtMs: first.memory });
});
