// Garbage collection: background, foreground and orphan deletion.
import assert from "node:assert/strict";
import type { V1Pod, V1ReplicaSet, V1ReplicationController } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type PodSpec, type Trial } from "../framework/trial.ts";

type List<T> = { readonly items: readonly T[] };
type Policy = "Background" | "Foreground" | "Orphan";
type Owned = { readonly metadata?: { readonly name?: string; readonly uid?: string } };

const apps = "/apis/apps/v1/namespaces/{namespace}";
/** Upstream uses half of the nodes' pod capacity, and at least ten. */
const many = 20;

async function count(trial: Trial, path: string): Promise<number> {
  return (await trial.read<List<Owned>>(path)).items.length;
}

function podSpec(trial: Trial): PodSpec {
  return { terminationGracePeriodSeconds: 0, containers: [agnhost(trial, ["pause"])] };
}

function createController(trial: Trial, name: string, replicas: number): Promise<V1ReplicationController> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: podSpec(trial) };
  return trial.create("replicationcontrollers", {
    metadata: { name },
    spec: { replicas, selector: labels, template },
  });
}

async function allReplicas(trial: Trial, name: string): Promise<void> {
  await trial.eventually(`all pods of ${name}`, async () => {
    const { spec, status } = await trial.read<V1ReplicationController>(`replicationcontrollers/${name}`);
    return status?.replicas === spec?.replicas;
  });
}

/** Deletes exactly this object. */
async function remove(trial: Trial, path: string, { metadata }: Owned, propagationPolicy: Policy): Promise<void> {
  const options = { propagationPolicy, preconditions: { uid: metadata?.uid } };
  await trial.api.call("DELETE", trial.at(`${path}/${metadata?.name}`), options);
}

async function gone(trial: Trial, path: string): Promise<void> {
  await trial.eventually(`${path} to be gone`, () => isGone(trial, path));
}

/** Waits until the garbage collector has deleted a dependent of this deleted object. */
async function collected(trial: Trial, apiVersion: string, kind: string, { metadata }: Owned): Promise<void> {
  const { name, uid } = metadata ?? {};
  const ownerReferences = [{ apiVersion, kind, name, uid }];
  await trial.create("configmaps", { metadata: { name: "belongs-to-nobody", ownerReferences } });
  await gone(trial, "configmaps/belongs-to-nobody");
}

/** A deployment with two pods, once its replica set has them. */
async function createDeployment(trial: Trial): Promise<Owned> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: podSpec(trial) };
  const deployment = await trial.create<Owned>(`${apps}/deployments`, {
    metadata: { name: "web" },
    spec: { replicas: 2, selector: { matchLabels: labels }, template },
  });
  await trial.eventually("the replica set to have its pods", async () => {
    const { items } = await trial.read<List<V1ReplicaSet>>(`${apps}/replicasets`);
    return items[0]?.status?.replicas === 2;
  });
  return deployment;
}

function own(trial: Trial, pod: V1Pod, kind: string, owner: Owned, more: object = {}): Promise<V1Pod> {
  const { name, uid } = owner.metadata ?? {};
  const ownerReferences = [{ apiVersion: "v1", kind, name, uid, ...more }];
  return trial.patch(`pods/${pod.metadata?.name}`, { metadata: { ownerReferences } });
}

export const tests: Tests = {
  "Garbage collector should delete pods created by rc when not orphaning": async (trial) => {
    const controller = await createController(trial, "web", 2);
    // The owner may go before it has all its pods.
    await trial.eventually("a pod", async () => (await count(trial, "pods")) > 0);
    await remove(trial, "replicationcontrollers", controller, "Background");
    for (const path of ["replicationcontrollers", "pods"])
      await trial.eventually(`no ${path}`, async () => (await count(trial, path)) === 0);
  },

  "Garbage collector should orphan pods created by rc if delete options say so": async (trial) => {
    const controller = await createController(trial, "web", many);
    await allReplicas(trial, "web");
    await remove(trial, "replicationcontrollers", controller, "Orphan");
    await gone(trial, "replicationcontrollers/web");
    await collected(trial, "v1", "ReplicationController", controller);
    assert.equal(await count(trial, "pods"), many);
  },

  "Garbage collector should delete RS created by deployment when not orphaning": async (trial) => {
    const deployment = await createDeployment(trial);
    await remove(trial, `${apps}/deployments`, deployment, "Background");
    for (const path of [`${apps}/deployments`, `${apps}/replicasets`, "pods"])
      await trial.eventually(`no ${path}`, async () => (await count(trial, path)) === 0);
  },

  "Garbage collector should orphan RS created by deployment when deleteOptions.PropagationPolicy is Orphan": async (
    trial,
  ) => {
    const deployment = await createDeployment(trial);
    await remove(trial, `${apps}/deployments`, deployment, "Orphan");
    await gone(trial, `${apps}/deployments/web`);
    await collected(trial, "apps/v1", "Deployment", deployment);
    const { items } = await trial.read<List<V1ReplicaSet>>(`${apps}/replicasets`);
    assert.deepEqual(
      items.map(({ metadata }) => metadata?.ownerReferences ?? []),
      [[]],
    );
    assert.equal(await count(trial, "pods"), 2);
  },

  "Garbage collector should keep the rc around until all its pods are deleted if the deleteOptions says so": async (
    trial,
  ) => {
    const controller = await createController(trial, "web", many);
    await allReplicas(trial, "web");
    await remove(trial, "replicationcontrollers", controller, "Foreground");
    await gone(trial, "replicationcontrollers/web");
    assert.equal(await count(trial, "pods"), 0);
  },

  "Garbage collector should not delete dependents that have both valid owner and owner that's waiting for dependents to be deleted":
    async (trial) => {
      const going = await createController(trial, "going", many);
      const staying = await createController(trial, "staying", 0);
      await allReplicas(trial, "going");
      const { items } = await trial.read<List<V1Pod>>("pods");
      const kept = items.slice(0, many / 2);
      for (const pod of kept) await own(trial, pod, "ReplicationController", staying);
      await remove(trial, "replicationcontrollers", going, "Foreground");
      await gone(trial, "replicationcontrollers/going");
      const left = (await trial.read<List<V1Pod>>("pods")).items.map(({ metadata }) => metadata);
      assert.deepEqual(new Set(left.map((each) => each?.name)), new Set(kept.map(({ metadata }) => metadata?.name)));
      for (const each of left) {
        assert.equal(each?.deletionTimestamp, undefined);
        assert.deepEqual(
          each?.ownerReferences?.map(({ name }) => name),
          ["staying"],
        );
      }
    },

  "Garbage collector should not be blocked by dependency circle": async (trial) => {
    const [one, two, three] = [
      await trial.pod(podSpec(trial), { name: "pod1" }),
      await trial.pod(podSpec(trial), { name: "pod2" }),
      await trial.pod(podSpec(trial), { name: "pod3" }),
    ];
    const circle = [
      [one, three],
      [two, one],
      [three, two],
    ] as const;
    for (const [pod, owner] of circle)
      await own(trial, pod, "Pod", owner, { controller: true, blockOwnerDeletion: true });
    await remove(trial, "pods", one, "Foreground");
    await trial.eventually("all three to be gone", async () => (await count(trial, "pods")) === 0);
  },
};
