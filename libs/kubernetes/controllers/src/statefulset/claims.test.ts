// Proves that claims are owned as the current retention policy says, whatever it was when they were created.
import { resources, type ObjectLike, type OwnerReferenceLike, type Plan, type StatefulSet } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { statefulSetController } from "./controller.ts";
import { planStatefulSet } from "./plan.ts";

const bySet = { apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid: "set", controller: true };
const byPod = { apiVersion: "v1", kind: "Pod", name: "db-0", uid: "pod", controller: true };
const byOther = { apiVersion: "example.com/v1", kind: "Backup", name: "b", uid: "other", controller: true };

const pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name: "db-0",
    namespace: "a",
    uid: "pod",
    labels: { app: "db", "statefulset.kubernetes.io/pod-name": "db-0" },
    ownerReferences: [bySet],
  },
  status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
};

function claim(ownerReferences: readonly OwnerReferenceLike[], more: object = {}): ObjectLike {
  const metadata = { name: "data-db-0", namespace: "a", uid: "claim", ownerReferences, ...more };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata };
}

/** `policy`: `whenDeleted/whenScaled`. */
function plan(policy: string, replicas: number, objects: readonly ObjectLike[]): Plan {
  const [whenDeleted, whenScaled] = policy.split("/");
  const set = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "db", namespace: "a", uid: "set", generation: 1 },
    spec: {
      replicas,
      serviceName: "db",
      updateStrategy: { type: "OnDelete" },
      selector: { matchLabels: { app: "db" } },
      template: { metadata: { labels: { app: "db" } } },
      volumeClaimTemplates: [{ metadata: { name: "data" } }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled },
    },
  } as StatefulSet;
  const planWith = (all: readonly ObjectLike[]): Plan =>
    planStatefulSet(tableView([set, ...all], { indexes: statefulSetController.indexes }), "a/db", contextAt());
  const revisions = planWith([]).steps.flatMap((step) =>
    step.flatMap((one) => (one.verb === "create" ? one.object : [])),
  );
  return planWith([...objects, ...revisions]);
}

/** One line per step: the verb and resource, and for a claim's patch the new owners. */
function steps(made: Plan): readonly string[] {
  return made.steps.flat().map((action) => {
    if (action.verb !== "patch" || action.type !== resources.persistentvolumeclaims)
      return `${action.verb} ${action.type.resource}`;
    const { metadata } = action.patch as ObjectLike;
    return `owners [${(metadata?.ownerReferences ?? []).map(({ uid }) => uid).join()}]`;
  });
}

it.each([
  ["Retain/Retain", 1, [bySet], ["owners []"]],
  ["Delete/Retain", 1, [], ["owners [set]"]],
  ["Delete/Retain", 1, [bySet], []],
  ["Delete/Retain", 0, [bySet], ["delete pods"]],
  ["Retain/Delete", 1, [], []],
  ["Retain/Delete", 0, [], ["owners [pod]", "delete pods"]],
  ["Delete/Delete", 0, [bySet], ["owners [pod]", "delete pods"]],
  ["Delete/Delete", 1, [byPod], ["owners [set]"]],
  ["Retain/Retain", 0, [byPod], ["owners []", "delete pods"]],
  ["Delete/Delete", 0, [byOther], ["delete pods"]],
])("%s with %i replicas and the owners %j: %j", (policy, replicas, owners, expected) => {
  expect(steps(plan(policy, replicas, [pod, claim(owners)]))).toEqual(expected);
});

it("Retain spares the claim of a pod that was scaled away earlier, and Delete does not adopt it", () => {
  expect(steps(plan("Retain/Retain", 0, [claim([bySet])]))).toEqual(["owners []"]);
  expect(steps(plan("Delete/Delete", 0, [claim([])]))).toEqual([]);
});

it("a pod is not created on a claim that is about to be deleted", () => {
  expect(steps(plan("Retain/Delete", 2, [claim([byPod])]))).toEqual([]);
  expect(steps(plan("Retain/Retain", 2, [claim([], { deletionTimestamp: "2026-01-01T00:00:00Z" })]))).toEqual([]);
  expect(steps(plan("Retain/Delete", 2, [claim([])]))).toEqual(["create pods"]);
});
