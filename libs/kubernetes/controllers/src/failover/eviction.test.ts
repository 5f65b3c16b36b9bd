// Tests which pods of a lost node are replaced at once.
import type { Node, ObjectLike, PodSpec } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { lostNodeEvictionController as controller } from "./eviction-controller.ts";

const lost: Node = {
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "lost", labels: { disk: "ssd" } },
  spec: { taints: [{ key: "node.kubernetes.io/unreachable", effect: "NoExecute" }] },
  status: {
    conditions: [
      { type: "Ready", status: "Unknown" },
      { type: "Unreachable", status: "True", reason: "NodeLost" },
    ],
  },
};
const other: Node = {
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "other" },
  status: { conditions: [{ type: "Ready", status: "True" }] },
};
const toleration = (tolerationSeconds: number) => ({
  key: "node.kubernetes.io/unreachable",
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds,
});
const meta = (name: string, ownerKind?: string) => ({
  namespace: "default",
  name,
  uid: name,
  ownerReferences:
    ownerKind === undefined
      ? []
      : [{ apiVersion: "apps/v1", kind: ownerKind, name: "web", uid: "web", controller: true }],
});
const claim = (accessMode: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: meta("data"),
  spec: { accessModes: [accessMode], volumeName: "volume" },
});
const onLostNode = { nodeSelectorTerms: [{ matchExpressions: [{ key: "disk", operator: "Exists" }] }] };
const localVolume = {
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: "volume" },
  spec: { nodeAffinity: { required: onLostNode } },
};
const withClaim = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
const withHostPath = (readOnly: boolean) => ({
  volumes: [{ name: "host", hostPath: { path: "/data" } }],
  containers: [{ name: "web", volumeMounts: [{ name: "host", mountPath: "/data", readOnly }] }],
});

type Case = {
  readonly template?: Partial<PodSpec>;
  /** What admission changed. */
  readonly pod?: Partial<PodSpec>;
  readonly owner?: string;
  readonly strategy?: string;
  readonly objects?: readonly ObjectLike[];
};

function isReplaced({ template, pod, owner = "ReplicaSet", strategy = "RollingUpdate", objects = [] }: Case): boolean {
  const spec = { containers: [{ name: "web" }], ...template };
  const workload = [
    { apiVersion: "apps/v1", kind: "Deployment", metadata: meta("web"), spec: { strategy: { type: strategy } } },
    { apiVersion: "apps/v1", kind: "ReplicaSet", metadata: meta("web", "Deployment"), spec: { template: { spec } } },
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: meta("pod", owner === "" ? undefined : owner),
      spec: { tolerations: [toleration(300)], ...spec, nodeName: "lost", ...pod },
    },
  ];
  const view = tableView([lost, other, ...workload, ...objects], { indexes: controller.indexes });
  return controller.plan(view, "lost", contextAt()).steps.some((step) => step.some(({ verb }) => verb === "delete"));
}

test.for<[string, Case]>([
  ["of a Deployment", {}],
  ["with a volume for many writers", { template: withClaim, objects: [claim("ReadWriteMany")] }],
  ["that only reads a directory of its host", { template: withHostPath(true) }],
  ["that tolerates some other taint", { template: { tolerations: [{ key: "gpu", operator: "Exists" }] } }],
])("a pod %s is replaced", ([, given]) => {
  expect(isReplaced(given)).toBe(true);
});

test.for<[string, Case]>([
  ["without an owner", { owner: "" }],
  ["of a StatefulSet", { owner: "StatefulSet" }],
  ["of a Job", { owner: "Job" }],
  ["of a Recreate Deployment", { strategy: "Recreate" }],
  ["whose own toleration equals the default", { template: { tolerations: [toleration(300)] } }],
  ["that tolerates everything", { template: { tolerations: [{ operator: "Exists" }] } }],
  ["whose toleration a webhook has chosen", { pod: { tolerations: [toleration(900)] } }],
  ["with a volume for one node", { template: withClaim, objects: [claim("ReadWriteOnce")] }],
  ["whose claim is unknown", { template: withClaim }],
  ["with a shared volume that is on its node", { template: withClaim, objects: [claim("ReadWriteMany"), localVolume] }],
  ["with a block device", { template: { volumes: [{ name: "a", iscsi: { iqn: "a", lun: 0, targetPortal: "a" } }] } }],
  ["that writes to its host", { template: withHostPath(false) }],
  ["with a shared device claim", { template: { resourceClaims: [{ name: "a", resourceClaimName: "gpu" }] } }],
  ["whose template names its node", { template: { nodeName: "lost" } }],
  ["that no other node suits", { template: { nodeSelector: { disk: "ssd" } } }],
])("a pod %s stays", ([, given]) => {
  expect(isReplaced(given)).toBe(false);
});
