// Tests, with the real reconcile loop in virtual time, when a node is declared lost and its pods are replaced.
import {
  formatMicroTime,
  formatTime,
  type Node,
  resources,
  unreachableConditionOf,
  unreachableNodesAnnotation,
  WitnessRing,
} from "@keelson/api";
import { lostNodeEvictionController, nodeLifecycleController, nodeLossController } from "@keelson/controllers";
import { expect, onTestFinished, test } from "vitest";
import { createWorld } from "./workload-world.ts";

/** Nodes n1, n2 and so on, each with one pod of a ReplicaSet. */
async function startCluster(size: number) {
  const lifecycle = nodeLifecycleController({ monitorGraceMs: 50_000, startupGraceMs: 60_000 });
  const world = await createWorld([lifecycle, nodeLossController, lostNodeEvictionController], { kubelet: false });
  onTestFinished(() => world.scope.stop());
  const { api, clock, informers } = world;
  const names = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const spec = { containers: [{ name: "web", image: "web" }] };
  const set = await api.create(resources.replicasets, {
    metadata: { namespace: "default", name: "web" },
    spec: { selector: {}, template: { spec } },
  });
  const uid = (set.ok && set.object.metadata.uid) || "";
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid, controller: true }];
  const ready = () => ({
    conditions: [{ type: "Ready", status: "True", lastHeartbeatTime: formatTime(clock.wallMs()) }],
  });
  for (const name of names) {
    await api.create(resources.nodes, { metadata: { name }, status: ready() });
    const metadata = { namespace: "kube-node-lease", name };
    await api.create(resources.leases, { metadata, spec: { leaseDurationSeconds: 40 } });
    await api.create(resources.pods, {
      metadata: { namespace: "default", name, ownerReferences },
      spec: { ...spec, nodeName: name },
    });
  }
  const cluster = {
    /** Kubelets that do not reach the API. */
    silent: new Set<string>(),
    /** Kubelets of release 0.8, which neither report nor answer. */
    old: new Set<string>(),
    cannotReach: (_witness: string, _name: string): boolean => false,
    cut(...lost: string[]): void {
      cluster.silent = new Set(lost);
      cluster.cannotReach = (_witness, name) => lost.includes(name);
    },
    reasonOf: (name: string) => unreachableConditionOf(informers.get(resources.nodes, name))?.reason,
    taintsOf: (name: string) => informers.get(resources.nodes, name)?.spec?.taints ?? [],
    replaced: async () =>
      (await world.pods()).filter(({ metadata }) => metadata.deletionTimestamp).map(({ metadata }) => metadata.name),
    async run(seconds: number): Promise<void> {
      for (let left = seconds; left > 0; left--) {
        for (const name of names) if (!cluster.silent.has(name)) await beat(name);
        await clock.advance(1_000);
      }
      expect(world.failures).toEqual([]);
    },
  };
  const renewedMs = new Map<string, number>();
  async function beat(name: string): Promise<void> {
    const ring = new WitnessRing(informers.list<Node>(resources.nodes));
    const missed = names.filter((other) => cluster.cannotReach(name, other) && ring.witnessesOf(other).includes(name));
    const key = `kube-node-lease/${name}`;
    const report = cluster.old.has(name) ? undefined : missed.join(",");
    const hasNews =
      report !== informers.get(resources.leases, key)?.metadata.annotations?.[unreachableNodesAnnotation] ||
      (report !== undefined && cluster.reasonOf(name) === "NodeSuspected");
    if (cluster.reasonOf(name) === "NodeLost" || cluster.taintsOf(name).length > 0)
      await api.patch(resources.nodes, name, { status: ready() }, { type: "merge", subresource: "status" });
    if (!hasNews && clock.monoMs() - (renewedMs.get(name) ?? -Infinity) < 10_000) return;
    renewedMs.set(name, clock.monoMs());
    const metadata = { annotations: { [unreachableNodesAnnotation]: report ?? null } };
    const patch = { metadata, spec: { renewTime: formatMicroTime(clock.wallMs()) } };
    await api.patch(resources.leases, key, patch, { type: "merge" });
  }
  await cluster.run(2);
  return cluster;
}

test.for([2, 3, 20])("a silent node that its witnesses miss loses its pods, in a cluster of %i", async (size) => {
  const cluster = await startCluster(size);
  cluster.cut("n2");
  await cluster.run(3);
  expect(cluster.reasonOf("n2")).toBe("NodeLost");
  expect(await cluster.replaced()).toEqual(["n2"]);
  cluster.cut();
  await cluster.run(2);
  expect(cluster.reasonOf("n2")).toBeUndefined();
  expect(cluster.taintsOf("n2")).toEqual([]);
});

test("a node whose kubelet is silent, but which the others reach, loses nothing", async () => {
  const cluster = await startCluster(4);
  cluster.silent.add("n2");
  cluster.cannotReach = (witness, name) => witness === "n1" && name === "n2";
  await cluster.run(120);
  expect(cluster.reasonOf("n2")).toBeUndefined();
  expect(await cluster.replaced()).toEqual([]);
});

test.for(["answers at once", "only renews as usual"])(
  "an unreachable node that %s stays until it is silent",
  async (how) => {
    const cluster = await startCluster(3);
    if (how !== "answers at once") cluster.old.add("n2");
    await cluster.run(1);
    cluster.cannotReach = (_witness, name) => name === "n2";
    await cluster.run(60);
    expect(cluster.reasonOf("n2")).toBe("KubeletAnswers");
    expect(await cluster.replaced()).toEqual([]);
    cluster.silent.add("n2");
    await cluster.run(20);
    expect(await cluster.replaced()).toEqual(["n2"]);
  },
);

test("one renewal from a node that hears nothing is no answer", async () => {
  const cluster = await startCluster(3);
  cluster.cut("n2");
  await cluster.run(1);
  cluster.silent.clear();
  await cluster.run(1);
  cluster.silent.add("n2");
  await cluster.run(4);
  expect(await cluster.replaced()).toEqual(["n2"]);
});

test("a witness that is lost too does not stand in the way", async () => {
  const cluster = await startCluster(3);
  cluster.cut("n2", "n3");
  await cluster.run(20);
  expect(await cluster.replaced()).toEqual(["n2", "n3"]);
});

test("a node that was already not ready is confirmed as lost", async () => {
  const cluster = await startCluster(3);
  cluster.silent.add("n2");
  await cluster.run(60);
  cluster.cut("n2");
  await cluster.run(3);
  expect(await cluster.replaced()).toEqual(["n2"]);
});

test.for([5, 60])("when most of %i nodes are lost, no pod is replaced until enough are back", async (size) => {
  const cluster = await startCluster(size);
  cluster.cut(...Array.from({ length: size * 0.6 }, (_, i) => `n${i + 1}`));
  await cluster.run(70);
  expect(await cluster.replaced()).toEqual([]);
  cluster.cut("n1");
  await cluster.run(10);
  expect(await cluster.replaced()).toEqual(["n1"]);
});
