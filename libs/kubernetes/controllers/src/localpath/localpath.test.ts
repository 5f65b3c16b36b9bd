// Tests where a local volume is provisioned, that a claim whose node is gone is rescheduled, and who deletes the data.
import {
  localPath,
  volumeAnnotations,
  type Node,
  type ObjectLike,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Plan,
  type StorageClass,
} from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { localPathProvisioner, localVolumes } from "./controller.ts";

const { provisioner, selectedNode } = volumeAnnotations;
const asked = { [provisioner]: localPath.provisioner };
const claim = (
  annotations: Record<string, string>,
  more: Partial<PersistentVolumeClaim> = {},
): PersistentVolumeClaim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { namespace: "d", name: "data", uid: "C", resourceVersion: "7", annotations },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, storageClassName: "local" },
  ...more,
});
const storageClass = (volumeBindingMode: string): StorageClass => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "local" },
  provisioner: localPath.provisioner,
  reclaimPolicy: "Delete",
  volumeBindingMode,
});
const node = (name: string, directory?: string): Node => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: {
    name,
    labels: { "kubernetes.io/hostname": `host-${name}` },
    ...(directory === undefined ? {} : { annotations: { [localPath.directoryAnnotation]: directory } }),
  },
  status: { conditions: [{ type: "Ready", status: "True" }] },
});
const plan = (key: string, ...objects: readonly ObjectLike[]): Plan =>
  localPathProvisioner.plan(tableView(objects, { indexes: [localVolumes] }), key, contextAt());
const written = (made: Plan): ObjectLike | undefined => {
  const action = made.steps[0]?.[0];
  return action !== undefined && "object" in action ? action.object : undefined;
};

it("a volume is made where the claim's pod will run, in the directory that the node names", () => {
  const late = storageClass("WaitForFirstConsumer");
  expect(plan("d/data", claim(asked), late, node("n1")).steps).toEqual([]);
  const placed = claim({ ...asked, [selectedNode]: "n2" });
  expect(written(plan("d/data", placed, late, node("n1"), node("n2", "/data/volumes")))).toMatchObject({
    metadata: { name: "pvc-C", finalizers: [localPath.finalizer], labels: { [localPath.nodeLabel]: "n2" } },
    spec: {
      local: { path: "/data/volumes/pvc-C_d_data" },
      claimRef: { namespace: "d", name: "data", uid: "C" },
      capacity: { storage: "1Gi" },
      persistentVolumeReclaimPolicy: "Delete",
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: ["host-n2"] }] }] } },
    },
  });
});

it("the volume is of type local, which backup tools read", () => {
  const volume = written(plan("d/data", claim(asked), storageClass("Immediate"), node("n1", "/data")));
  expect(volume?.metadata?.annotations?.[localPath.createAnnotation]).toBe("true");
  expect(volume).toHaveProperty("spec.local", { path: "/data/pvc-C_d_data" });
});

it("a claim whose node is gone is rescheduled", () => {
  const made = plan(
    "d/data",
    claim({ ...asked, [selectedNode]: "gone" }),
    storageClass("WaitForFirstConsumer"),
    node("n1"),
  );
  expect(written(made)?.metadata?.annotations).toEqual(asked);
});

it("a claim that waits for no pod goes where the fewest volumes are", () => {
  const held = volume({ phase: "Bound" }, { labels: { [localPath.nodeLabel]: "n1" } });
  const made = plan("d/data", claim(asked), storageClass("Immediate"), node("n1"), node("n2"), held);
  expect(written(made)?.metadata?.labels).toEqual({ [localPath.nodeLabel]: "n2" });
});

it("what a directory cannot be is refused with the reason", () => {
  const block = claim({ ...asked, [selectedNode]: "n1" }, { spec: { volumeMode: "Block", storageClassName: "local" } });
  expect(plan("d/data", block, storageClass("Immediate"), node("n1"))).toMatchObject({
    steps: [],
    events: [{ reason: "ProvisioningFailed", message: expect.stringContaining("volumeMode Block is not supported") }],
  });
});

it("a released volume is deleted, and gone once its node has removed the data, or is gone itself", () => {
  expect(plan("pvc-X", volume({ phase: "Released" })).steps[0]).toMatchObject([{ verb: "delete", uid: "X" }]);
  const labels = { [localPath.nodeLabel]: "n1" };
  const leaving = volume(
    { phase: "Released" },
    { labels, deletionTimestamp: "2026-01-01T11:59:59Z", finalizers: ["a", localPath.finalizer] },
  );
  expect(plan("pvc-X", leaving, node("n1")).steps).toEqual([]);
  expect(written(plan("pvc-X", leaving, node("n2")))?.metadata?.finalizers).toEqual(["a"]);
});

it("the class's parameter marks a volume's data to be kept, and nothing on the claim does", () => {
  const withParameters = (parameters: Record<string, string>) => ({ ...storageClass("Immediate"), parameters });
  const mark = (made: Plan) => written(made)?.metadata?.annotations?.[localPath.keepAnnotation];
  const keeping = withParameters({ keepDeletedData: "True" });
  expect(mark(plan("d/data", claim(asked), keeping, node("n1")))).toBe("true");
  const forged = claim({ ...asked, [localPath.keepAnnotation]: "true" });
  expect(mark(plan("d/data", forged, withParameters({ keepDeletedData: "false" }), node("n1")))).toBeUndefined();
  const owner = { apiVersion: "v1", kind: "Pod", name: "web", uid: "P", controller: true };
  const ephemeral = claim(asked, { metadata: { ...claim(asked).metadata, ownerReferences: [owner] } });
  expect(mark(plan("d/data", ephemeral, keeping, node("n1")))).toBeUndefined();
  expect(plan("d/data", claim(asked), withParameters({ keepDeletedData: "24h" }), node("n1"))).toMatchObject({
    steps: [],
    events: [{ message: expect.stringContaining('keepDeletedData must be "true" or "false", not "24h"') }],
  });
  expect(plan("d/data", claim(asked), withParameters({ keepDeleted: "true" }), node("n1")).events).toMatchObject([
    { type: "Warning", message: expect.stringContaining("without an effect: keepDeleted") },
  ]);
});

it("the longest claim name still gives a valid directory name", () => {
  const name = "a".repeat(253);
  const long = claim(asked, { metadata: { ...claim(asked).metadata, name } });
  expect(written(plan(`d/${name}`, long, storageClass("Immediate"), node("n1", "/v")))).toMatchObject({
    spec: { local: { path: expect.stringMatching(/^\/v\/pvc-C_d_a{247}$/) } },
  });
});

it("a restored volume gets its node's finalizer, unless the node is simulated", () => {
  const restored = volume({ phase: "Bound" }, { labels: { [localPath.nodeLabel]: "n1" } });
  expect(written(plan("pvc-X", restored, node("n1", "/v")))?.metadata?.finalizers).toEqual([localPath.finalizer]);
  expect(plan("pvc-X", restored, node("n1")).steps).toEqual([]);
});

it("a claim that asks for more gets it", () => {
  const bound = claim(
    { [volumeAnnotations.bindCompleted]: "yes" },
    {
      spec: { volumeName: "pvc-X", resources: { requests: { storage: "2Gi" } } },
      status: { phase: "Bound", capacity: { storage: "1Gi" } },
    },
  );
  expect(plan("d/data", bound, volume({ phase: "Bound" })).steps.flat()).toMatchObject([
    { object: { kind: "PersistentVolume", spec: { capacity: { storage: "2Gi" } } } },
    { object: { status: { capacity: { storage: "2Gi" } } }, subresource: "status" },
  ]);
});

function volume(
  status: PersistentVolume["status"],
  metadata: Partial<PersistentVolume["metadata"]> = {},
): PersistentVolume {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: "pvc-X",
      uid: "X",
      resourceVersion: "5",
      annotations: { [volumeAnnotations.provisionedBy]: localPath.provisioner },
      ...metadata,
    },
    spec: { capacity: { storage: "1Gi" }, persistentVolumeReclaimPolicy: "Delete" },
    status,
  };
}
