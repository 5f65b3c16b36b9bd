// Tests the allowed disruptions when the expected pod count comes from controllers, and the status when it cannot be
// determined.
import { type ApiAnswer, type ObjectLike, type Pod, type PodDisruptionBudget } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { disruptionController } from "./controller.ts";

const budget = (spec: object): PodDisruptionBudget => ({
  apiVersion: "policy/v1",
  kind: "PodDisruptionBudget",
  metadata: { name: "b", namespace: "a", uid: "B", generation: 1 },
  spec: { selector: { matchLabels: { app: "x" } }, ...spec },
});

const pod = (name: string, owner?: { readonly kind: string; readonly uid: string }): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name,
    namespace: "a",
    uid: name,
    resourceVersion: "9",
    labels: { app: "x" },
    ...(owner === undefined
      ? {}
      : { ownerReferences: [{ apiVersion: "apps/v1", name: "o", controller: true, ...owner }] }),
  },
  spec: { containers: [] },
  status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
});

const set = { apiVersion: "apps/v1", kind: "ReplicaSet", metadata: { name: "o", namespace: "a", uid: "S" } };
const answers = new Map<string, ApiAnswer>([
  ["/apis/apps/v1/namespaces/a/daemonsets/o/scale", { ok: false, code: 404, message: "not found" }],
]);
const plan = (objects: readonly ObjectLike[], revision = 100) =>
  disruptionController.plan(
    tableView(objects, { revision, indexes: disruptionController.indexes }),
    "a/b",
    contextAt(noon, { answers }),
  );
const statusOf = (objects: readonly ObjectLike[]): unknown => {
  const { status } = plan(objects);
  return status?.verb === "update" ? (status.object as PodDisruptionBudget).status : undefined;
};

it("allows what the controllers of its pods can spare", () => {
  const owner = { kind: "ReplicaSet", uid: "S" };
  const objects = [
    budget({ maxUnavailable: 1 }),
    { ...set, spec: { replicas: 2 } },
    pod("p1", owner),
    pod("p2", owner),
  ];
  expect(statusOf(objects)).toMatchObject({ disruptionsAllowed: 1, expectedPods: 2, desiredHealthy: 1 });
});

it("allows nothing where the kind of the controller has no scale, and says so", () => {
  const objects = [budget({ maxUnavailable: 1 }), pod("p1", { kind: "DaemonSet", uid: "D" })];
  const message = "daemonsets.apps does not implement the scale subresource";
  const conditions = [{ type: "DisruptionAllowed", status: "False", reason: "SyncFailed", message }];
  expect(statusOf(objects)).toMatchObject({ disruptionsAllowed: 0, conditions });
  const text = `Failed to calculate the number of expected pods: ${message}`;
  expect(plan(objects).events).toMatchObject([{ reason: "CalculateExpectedPodCountFailed", message: text }]);
});

it("allows nothing where the controller is gone, once that is certain", () => {
  const objects = [budget({ minAvailable: "50%" }), pod("p1", { kind: "ReplicaSet", uid: "gone" }), set];
  const message = 'found no controllers for pod "p1"';
  expect(statusOf(objects)).toMatchObject({ conditions: [{ reason: "SyncFailed", message }] });
  expect(plan(objects, 5)).toMatchObject({ needsRevision: 9 });
});

it("does not count pods without a controller, and warns", () => {
  const objects = [budget({ maxUnavailable: 1 }), pod("p1")];
  expect(statusOf(objects)).toMatchObject({ disruptionsAllowed: 0, expectedPods: 0, currentHealthy: 1 });
  expect(plan(objects).events).toMatchObject([{ type: "Warning", reason: "UnmanagedPods" }]);
  expect(plan(objects).events?.[0]?.message).toContain("(selector: app=x) were found to be unmanaged");
  expect(plan([budget({ minAvailable: 1 }), pod("p1"), pod("p2")]).events).toEqual([]);
});
