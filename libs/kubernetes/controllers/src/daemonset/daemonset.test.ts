// Tests that a DaemonSet replaces a failed pod, and backs off if the kubelet rejected it.
import type { DaemonSet, Node, ObjectLike, Plan, Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { daemonSetController } from "./controller.ts";
import { planDaemonSet } from "./plan.ts";

const labels = { app: "agent" };
const set: DaemonSet = {
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { name: "agent", namespace: "a", uid: "set-1" },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [] } } },
};
const node: Node = { apiVersion: "v1", kind: "Node", metadata: { name: "n1" } };

const planFor = (...objects: readonly ObjectLike[]): Plan =>
  planDaemonSet(tableView([set, node, ...objects], { indexes: daemonSetController.indexes }), "a/agent", contextAt());

const ran = { name: "c", containerID: "containerd://1", image: "", imageID: "", ready: false, restartCount: 0 };

function planWith(reason: string, ageSeconds: number): Plan {
  const history = planFor()
    .steps.flat()
    .flatMap((action) => (action.verb === "create" && action.object.kind !== "Pod" ? [action.object] : []));
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: "agent-1",
      namespace: "a",
      labels: history[0]?.metadata?.labels ?? {},
      creationTimestamp: new Date(noon - ageSeconds * 1000).toISOString(),
      ownerReferences: [{ apiVersion: "apps/v1", kind: "DaemonSet", name: "agent", uid: "set-1", controller: true }],
    },
    spec: { nodeName: "n1", containers: [] },
    status: { phase: "Failed", reason, containerStatuses: reason === "Evicted" ? [ran] : [] },
  };
  return planFor(...history, pod);
}

function deletedBy({ steps }: Plan): readonly unknown[] {
  return steps.flat().flatMap((action) => (action.verb === "delete" ? [action.key] : []));
}

it("replaces a failed pod at once, and one that its node refused after a pause", () => {
  expect(deletedBy(planWith("Evicted", 1))).toEqual(["a/agent-1"]);
  expect(deletedBy(planWith("NodePorts", 9))).toEqual([]);
  expect(deletedBy(planWith("SysctlForbidden", 9))).toEqual([]);
  expect(planWith("NodePorts", 9).wakeAtMs).toBe(noon + 1000);
  expect(deletedBy(planWith("NodePorts", 10))).toEqual(["a/agent-1"]);
});
