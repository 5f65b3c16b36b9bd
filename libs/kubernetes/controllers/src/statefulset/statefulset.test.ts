// Tests that a StatefulSet scales down from the highest ordinal, and pauses when several pods are unhealthy.
import { resources, type Plan, type Pod, type StatefulSet } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { statefulSetController } from "./controller.ts";
import { planStatefulSet } from "./plan.ts";

const set = {
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name: "web", namespace: "a", uid: "set-1", generation: 1 },
  spec: {
    replicas: 0,
    serviceName: "web",
    selector: { matchLabels: { app: "web" } },
    template: { metadata: { labels: { app: "web" } } },
  },
} as StatefulSet;

const pod = (ordinal: number, ready: boolean): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name: `web-${ordinal}`,
    namespace: "a",
    uid: `pod-${ordinal}`,
    labels: { app: "web" },
    ownerReferences: [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "web", uid: "set-1", controller: true }],
  },
  spec: { containers: [] },
  status: { phase: "Running", conditions: [{ type: "Ready", status: ready ? "True" : "False" }] },
});

/** Keys of the pods that are deleted when these are there, the lowest first. */
function deleted(...ready: boolean[]): readonly string[] {
  const pods = ready.map((each, ordinal) => pod(ordinal, each));
  const made = planStatefulSet(
    tableView([set, ...pods], { indexes: statefulSetController.indexes }),
    "a/web",
    contextAt(),
  );
  // The revision of the template comes first; it does not matter here.
  const history = made.steps.flat().flatMap((action) => (action.verb === "create" ? [action.object] : []));
  const view = tableView([set, ...pods, ...history], { indexes: statefulSetController.indexes });
  const actions = planStatefulSet(view, "a/web", contextAt()).steps.flat();
  return actions.flatMap((action) => (action.verb === "delete" && action.type === resources.pods ? [action.key] : []));
}

it("the highest goes first, one at a time", () => {
  expect(deleted(true, true, true)).toEqual(["a/web-2"]);
});

it("one unhealthy pod is deleted, but several block the scale-down", () => {
  expect(deleted(true, true, false)).toEqual(["a/web-2"]);
  expect(deleted(false, true, true)).toEqual(["a/web-2"]);
  expect(deleted(false, true, false)).toEqual([]);
});

it("a pod that its node refused is replaced after a pause", () => {
  const one = { ...set, spec: { ...set.spec, replicas: 1 } } as StatefulSet;
  const refused = (ageSeconds: number): Pod => ({
    ...pod(0, false),
    metadata: { ...pod(0, false).metadata, creationTimestamp: new Date(noon - ageSeconds * 1000).toISOString() },
    status: { phase: "Failed", reason: "NodePorts" },
  });
  const planFor = (ageSeconds: number): Plan => {
    const made = planStatefulSet(tableView([one], { indexes: statefulSetController.indexes }), "a/web", contextAt());
    const history = made.steps.flat().flatMap((action) => (action.verb === "create" ? [action.object] : []));
    const view = tableView([one, refused(ageSeconds), ...history], { indexes: statefulSetController.indexes });
    return planStatefulSet(view, "a/web", contextAt());
  };
  expect(planFor(9)).toMatchObject({ steps: [], wakeAtMs: noon + 1000 });
  expect(planFor(10).steps.flat()).toMatchObject([{ verb: "delete", key: "a/web-0" }]);
});

it.each([undefined, 0])("a deleted revision from the collision count %s comes back under its pods' name", (count) => {
  const revisionMade = (collisionCount: number | undefined, pods: readonly Pod[]) => {
    const counted = { ...set, status: { replicas: 0, collisionCount } } as StatefulSet;
    const view = tableView([counted, ...pods], { indexes: statefulSetController.indexes });
    const [action] = planStatefulSet(view, "a/web", contextAt()).steps.flat();
    return action?.verb === "create" ? action.object.metadata?.name : undefined;
  };
  const name = revisionMade(count, []) ?? "none";
  const { metadata, ...rest } = pod(0, true);
  const running = { ...rest, metadata: { ...metadata, labels: { app: "web", "controller-revision-hash": name } } };
  expect(revisionMade(0, [running])).toBe(name);
});
