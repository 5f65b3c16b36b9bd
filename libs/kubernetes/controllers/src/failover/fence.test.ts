// Tests the one step on which the safety of a fence rests. test/sim/failover tests the whole protocol.
import { type ApiAnswer, fenceAnnotations, fenceWaitMs, type Plan } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { nodeFenceController as controller } from "./fence-controller.ts";

const core = (kind: string, metadata: object, fields: object) => ({ apiVersion: "v1", kind, metadata, ...fields });
const declaration = { pods: [{ uid: "1", ips: [] }], witnesses: [{ name: "witness", address: "10.0.0.2" }] };
const annotations = {
  [fenceAnnotations.lease]: JSON.stringify(declaration),
  [fenceAnnotations.fence]: JSON.stringify({ id: "7", phase: "revoking" }),
};
const ready = { type: "Ready", status: "True" };
const suspected = { type: "Unreachable", status: "True", reason: "NodeSuspected" };
const leaseAt = (resourceVersion: string) => ({
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  metadata: { namespace: "kube-node-lease", name: "lost", resourceVersion },
});

/** The view got version 5 of the node's Lease at time 0. Each call plans at a time at which a read shows `version`. */
function planner(consent: string): (monoMs: number, version?: string) => Plan["steps"] {
  const consents = { [fenceAnnotations.consents]: JSON.stringify({ lost: consent }) };
  const objects = [
    core("Node", { name: "lost", resourceVersion: "8", annotations }, { status: { conditions: [ready, suspected] } }),
    core("Node", { name: "witness", annotations: consents }, { status: { conditions: [ready] } }),
    core("Pod", { namespace: "default", name: "db-0", uid: "1" }, { spec: { nodeName: "lost" } }),
    leaseAt("5"),
  ];
  const view = tableView(objects, controller);
  let memory: unknown;
  return (monoMs, version = "5") => {
    const plan = (answers?: ReadonlyMap<string, ApiAnswer>): Plan =>
      controller.plan(view, "lost", contextAt(noon, { monoMs, memory, answers }));
    const first = plan();
    const last = first.asks
      ? plan(new Map(first.asks.map((path) => [path, { ok: true, object: leaseAt(version) }])))
      : first;
    memory = last.memory;
    return last.steps;
  };
}

test("a node is fenced once its last renewal has run out, in exactly the version that was judged", () => {
  const plan = planner("7");
  expect([plan(4_000), plan(fenceWaitMs - 1)]).toEqual([[], []]);
  const fenced = { [fenceAnnotations.fence]: JSON.stringify({ id: "7", phase: "fenced" }) };
  expect(plan(fenceWaitMs)).toMatchObject([[{ patch: { metadata: { resourceVersion: "8", annotations: fenced } } }]]);
});

test("a renewal that only a read shows starts the wait again", () => {
  const plan = planner("7");
  expect([plan(4_000), plan(5_000, "6"), plan(5_000 + fenceWaitMs - 1, "6")]).toEqual([[], [], []]);
  expect(plan(5_000 + fenceWaitMs, "6")).toHaveLength(1);
});

test("a consent to an earlier fence does not count", () => {
  const plan = planner("3");
  expect([plan(4_000), plan(20_000)]).toEqual([[], []]);
});
