// Proves that a ReadWriteOnce volume is attached to one node at a time, and is not detached while a kubelet may have it mounted.
import { expect, test } from "vitest";
import { keyOf, type Action, type Node, type ObjectLike, type Plan, type VolumeAttachment } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { attachDetachController } from "./controller.ts";

const controller = attachDetachController((text) => text);
const name = "kubernetes.io/csi/disk^h";

/** The API objects, and the moves of the controller, the attacher and the kubelets. */
class Cluster {
  readonly pods = new Map<string, string>();
  readonly nodes = new Map<string, Node>();
  readonly attachments = new Map<string, VolumeAttachment>();
  accessMode = "ReadWriteOnce";
  attachRequired = true;
  driverAnnotations = {};
  nowMs = noon;
  #memory: unknown;

  constructor() {
    for (const node of ["n1", "n2", "n3"]) this.setNode(node, { conditions: [{ type: "Ready", status: "True" }] });
  }

  setNode(node: string, status: Node["status"], spec?: Node["spec"]): void {
    const before = this.nodes.get(node);
    const metadata = {
      ...before?.metadata,
      name: node,
      resourceVersion: String(Number(before?.metadata.resourceVersion ?? 0) + 1),
    };
    this.nodes.set(node, {
      apiVersion: "v1",
      kind: "Node",
      metadata,
      spec: spec ?? before?.spec,
      status: { ...before?.status, ...status },
    });
  }

  plan(hasLostWrite = false): Plan {
    const core = (kind: string, metadata: object, spec: object) => ({ apiVersion: "v1", kind, metadata, spec });
    const claim = { namespace: "shop", name: "data", uid: "u" };
    const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "data" } }];
    const objects: readonly ObjectLike[] = [
      core("PersistentVolumeClaim", claim, { volumeName: "pv" }),
      core(
        "PersistentVolume",
        { name: "pv" },
        { claimRef: claim, accessModes: [this.accessMode], csi: { driver: "disk", volumeHandle: "h" } },
      ),
      {
        ...core(
          "CSIDriver",
          { name: "disk", annotations: this.driverAnnotations },
          { attachRequired: this.attachRequired },
        ),
        apiVersion: "storage.k8s.io/v1",
      },
      ...[...this.pods].map(([pod, nodeName]) => core("Pod", { namespace: "shop", name: pod }, { nodeName, volumes })),
      ...this.nodes.values(),
      ...this.attachments.values(),
    ];
    const plan = controller.plan(
      tableView(objects, controller),
      name,
      contextAt(this.nowMs, { memory: this.#memory, hasLostWrite }),
    );
    this.#memory = plan.memory;
    return plan;
  }

  /** False after a conflict. */
  apply(action: Action): boolean {
    if (action.verb === "create") this.attachments.set(keyOf(action.object), action.object as VolumeAttachment);
    else if (action.verb === "delete") {
      const one = this.attachments.get(action.key) as VolumeAttachment;
      this.attachments.set(action.key, {
        ...one,
        metadata: { ...one.metadata, deletionTimestamp: "2026-01-01T12:00:00Z" },
      });
    } else if (action.verb === "patch") {
      const { metadata, status } = action.patch as Node;
      if (metadata.resourceVersion !== this.nodes.get(action.key)?.metadata.resourceVersion) return false;
      this.setNode(action.key, status);
    }
    return true;
  }

  runAttacher(): void {
    for (const [key, one] of this.attachments)
      if (one.metadata.deletionTimestamp === undefined)
        this.attachments.set(key, { ...one, status: { attached: true } });
      else this.attachments.delete(key);
  }

  /** Returns the nodes that have the volume. */
  settle(): readonly string[] {
    for (let round = 0; round < 8; round++) {
      for (const action of this.plan().steps.flat()) this.apply(action);
      this.runAttacher();
    }
    return [...this.nodes.values()].filter(({ status }) => status?.volumesAttached?.length === 1).map(keyOf);
  }
}

/** The volume is mounted on n1, its pod is gone, and a pod on n2 needs it. */
function moved(): Cluster {
  const cluster = new Cluster();
  cluster.pods.set("old", "n1");
  expect(cluster.settle()).toEqual(["n1"]);
  cluster.setNode("n1", { volumesInUse: [name] });
  cluster.pods.set("new", "n2");
  expect(cluster.plan().events).toMatchObject([
    { message: 'Multi-Attach error for volume "pv" Volume is already used by pod(s) old' },
  ]);
  cluster.pods.delete("old");
  return cluster;
}

test("a volume moves once the kubelet has unmounted it, however long a ready node takes", () => {
  const cluster = moved();
  cluster.settle();
  cluster.nowMs += 3_600_000;
  expect(cluster.settle()).toEqual(["n1"]);
  cluster.setNode("n1", { volumesInUse: [] });
  expect(cluster.settle()).toEqual(["n2"]);
  expect([...cluster.attachments.keys()]).toEqual(["csi-hdiskn2"]);
});

test.each(["not ready", "deleted"])("a volume is taken from a node that is %s after six minutes", (state) => {
  const cluster = moved();
  if (state === "deleted") cluster.nodes.delete("n1");
  else cluster.setNode("n1", { conditions: [{ type: "Ready", status: "Unknown" }] });
  expect(cluster.plan()).toMatchObject({ steps: [], wakeAtMs: noon + 360_000 });
  cluster.nowMs += 360_000;
  expect(cluster.settle()).toEqual(["n2"]);
});

test("a volume is taken at once from a node that is out of service", () => {
  const cluster = moved();
  cluster.setNode("n1", {}, { taints: [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }] });
  expect(cluster.settle()).toEqual(["n2"]);
});

test("a volume that detaching revokes is taken at once from a fenced node, and is not given back to it", () => {
  const cluster = moved();
  const node = cluster.nodes.get("n1") as Node;
  const annotations = { "keelson.dev/fence": JSON.stringify({ id: "7", phase: "fenced" }) };
  cluster.nodes.set("n1", { ...node, metadata: { ...node.metadata, annotations } });
  expect(cluster.settle()).toEqual(["n1"]);
  cluster.driverAnnotations = { "keelson.dev/detach-revokes-access": "true" };
  expect(cluster.settle()).toEqual(["n2"]);
  cluster.pods.clear();
  cluster.pods.set("third", "n1");
  expect(cluster.settle()).toEqual([]);
});

test("an attachment that is created late, after its response was lost, does not become a second one", () => {
  const cluster = new Cluster();
  cluster.pods.set("p", "n1");
  const late = cluster.plan().steps.flat();
  cluster.pods.set("p", "n2");
  cluster.plan(true);
  expect(cluster.settle()).toEqual([]);
  for (const action of late) cluster.apply(action);
  expect([...cluster.attachments.keys()]).toEqual(["csi-hdiskn1"]);
  cluster.nowMs += 30_000;
  expect([cluster.settle(), cluster.attachments.size]).toEqual([["n2"], 1]);
});

test("a shared volume is attached to every node that needs it, unless its driver does not attach", () => {
  const cluster = new Cluster();
  cluster.accessMode = "ReadWriteMany";
  cluster.pods.set("a", "n1").set("b", "n2");
  expect(cluster.settle()).toEqual(["n1", "n2"]);
  cluster.attachRequired = false;
  expect([cluster.settle(), cluster.attachments.size]).toEqual([[], 0]);
});

test("in random interleavings there is at most one attachment, and a mounted volume is not being detached", () => {
  const prng = createPrng("attach-detach");
  const cluster = new Cluster();
  const mounted = new Set<string>();
  let actions: Action[] = [];
  const counts = { mounts: 0, conflicts: 0 };
  for (let step = 0; step < 8_000; step++) {
    const [move, node] = [prng.below(10), `n${1 + prng.below(3)}`];
    if (move === 0 && !cluster.pods.delete(node)) cluster.pods.set(node, node);
    else if (move === 1 || move === 2) cluster.runAttacher();
    else if (move > 2 && move < 6) {
      const isWanted = cluster.pods.has(node);
      if (!isWanted) mounted.delete(node);
      const { volumesAttached = [], volumesInUse = [] } = cluster.nodes.get(node)?.status ?? {};
      if (volumesInUse.includes(name) !== isWanted) cluster.setNode(node, { volumesInUse: isWanted ? [name] : [] });
      if (isWanted && volumesAttached.length > 0 && !mounted.has(node)) counts.mounts += mounted.add(node).size;
    } else if (move >= 6) {
      const action = actions.shift();
      if (action === undefined) actions = cluster.plan().steps.flat();
      else if (!cluster.apply(action)) [actions, counts.conflicts] = [[], counts.conflicts + 1];
    }
    const held = [...cluster.attachments.values()].filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    if (cluster.attachments.size > 1 || [...mounted].some((one) => held[0]?.spec.nodeName !== one))
      expect.fail(`at step ${step}`);
  }
  expect(Math.min(counts.mounts, counts.conflicts)).toBeGreaterThan(3);
});

test("an attachment is removed when its driver stops requiring one, although the pod stays", () => {
  const cluster = new Cluster();
  cluster.pods.set("web", "n1");
  expect(cluster.settle()).toEqual(["n1"]);
  cluster.attachRequired = false;
  expect([cluster.settle(), cluster.attachments.size]).toEqual([[], 0]);
});
