// Garbage collection: background, foreground and orphan deletion.
import assert from "node:assert/strict";
import type { V1Pod, V1ReplicaSet, V1ReplicationController } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type PodSpec, type TestContext } from "../framework/test-context.ts";

type List<T> = { readonly items: readonly T[] };
type Policy = "Background" | "Foreground" | "Orphan";
type Owned = { readonly metadata?: { readonly name?: string; readonly uid?: string } };

const apps = "/apis/apps/v1/namespaces/{namespace}";
/** Upstream uses half of the nodes' pod capacity, and at least ten. */
const many = 20;

async function count(context: TestContext, path: string): Promise<number> {
  return (await context.read<List<Owned>>(path)).items.length;
}

function podSpec(context: TestContext): PodSpec {
  return { terminationGracePeriodSeconds: 0, containers: [agnhost(context, ["pause"])] };
}

function createController(context: TestContext, name: string, replicas: number): Promise<V1ReplicationController> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: podSpec(context) };
  return context.create("replicationcontrollers", {
    metadata: { name },
    spec: { replicas, selector: labels, template },
  });
}

async function allReplicas(context: TestContext, name: string): Promise<void> {
  await context.eventually(`all pods of ${name}`, async () => {
    const { spec, status } = await context.read<V1ReplicationController>(`replicationcontrollers/${name}`);
    return status?.replicas === spec?.replicas;
  });
}

/** Deletes exactly this object. */
async function remove(
  context: TestContext,
  path: string,
  { metadata }: Owned,
  propagationPolicy: Policy,
): Promise<void> {
  const options = { propagationPolicy, preconditions: { uid: metadata?.uid } };
  await context.api.call("DELETE", context.at(`${path}/${metadata?.name}`), options);
}

async function gone(context: TestContext, path: string): Promise<void> {
  await context.eventually(`${path} to be gone`, () => isGone(context, path));
}

/** Waits until the garbage collector has deleted a dependent of this deleted object. */
async function collected(context: TestContext, apiVersion: string, kind: string, { metadata }: Owned): Promise<void> {
  const { name, uid } = metadata ?? {};
  const ownerReferences = [{ apiVersion, kind, name, uid }];
  await context.create("configmaps", { metadata: { name: "belongs-to-nobody", ownerReferences } });
  await gone(context, "configmaps/belongs-to-nobody");
}

/** A deployment with two pods, once its replica set has them. */
async function createDeployment(context: TestContext): Promise<Owned> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: podSpec(context) };
  const deployment = await context.create<Owned>(`${apps}/deployments`, {
    metadata: { name: "web" },
    spec: { replicas: 2, selector: { matchLabels: labels }, template },
  });
  await context.eventually("the replica set to have its pods", async () => {
    const { items } = await context.read<List<V1ReplicaSet>>(`${apps}/replicasets`);
    return items[0]?.status?.replicas === 2;
  });
  return deployment;
}

function own(context: TestContext, pod: V1Pod, kind: string, owner: Owned, more: object = {}): Promise<V1Pod> {
  const { name, uid } = owner.metadata ?? {};
  const ownerReferences = [{ apiVersion: "v1", kind, name, uid, ...more }];
  return context.patch(`pods/${pod.metadata?.name}`, { metadata: { ownerReferences } });
}

export const tests: Tests = {
  "Garbage collector should delete pods created by rc when not orphaning": async (context) => {
    const controller = await createController(context, "web", 2);
    // The owner may go before it has all its pods.
    await context.eventually("a pod", async () => (await count(context, "pods")) > 0);
    await remove(context, "replicationcontrollers", controller, "Background");
    for (const path of ["replicationcontrollers", "pods"])
      await context.eventually(`no ${path}`, async () => (await count(context, path)) === 0);
  },

  "Garbage collector should orphan pods created by rc if delete options say so": async (context) => {
    const controller = await createController(context, "web", many);
    await allReplicas(context, "web");
    await remove(context, "replicationcontrollers", controller, "Orphan");
    await gone(context, "replicationcontrollers/web");
    await collected(context, "v1", "ReplicationController", controller);
    assert.equal(await count(context, "pods"), many);
  },

  "Garbage collector should delete RS created by deployment when not orphaning": async (context) => {
    const deployment = await createDeployment(context);
    await remove(context, `${apps}/deployments`, deployment, "Background");
    for (const path of [`${apps}/deployments`, `${apps}/replicasets`, "pods"])
      await context.eventually(`no ${path}`, async () => (await count(context, path)) === 0);
  },

  "Garbage collector should orphan RS created by deployment when deleteOptions.PropagationPolicy is Orphan": async (
    context,
  ) => {
    const deployment = await createDeployment(context);
    await remove(context, `${apps}/deployments`, deployment, "Orphan");
    await gone(context, `${apps}/deployments/web`);
    await collected(context, "apps/v1", "Deployment", deployment);
    const { items } = await context.read<List<V1ReplicaSet>>(`${apps}/replicasets`);
    assert.deepEqual(
      items.map(({ metadata }) => metadata?.ownerReferences ?? []),
      [[]],
    );
    assert.equal(await count(context, "pods"), 2);
  },

  "Garbage collector should keep the rc around until all its pods are deleted if the deleteOptions says so": async (
    context,
  ) => {
    const controller = await createController(context, "web", many);
    await allReplicas(context, "web");
    await remove(context, "replicationcontrollers", controller, "Foreground");
    await gone(context, "replicationcontrollers/web");
    assert.equal(await count(context, "pods"), 0);
  },

  "Garbage collector should not delete dependents that have both valid owner and owner that's waiting for dependents to be deleted":
    async (context) => {
      const going = await createController(context, "going", many);
      const staying = await createController(context, "staying", 0);
      await allReplicas(context, "going");
      const { items } = await context.read<List<V1Pod>>("pods");
      const kept = items.slice(0, many / 2);
      for (const pod of kept) await own(context, pod, "ReplicationController", staying);
      await remove(context, "replicationcontrollers", going, "Foreground");
      await gone(context, "replicationcontrollers/going");
      const left = (await context.read<List<V1Pod>>("pods")).items.map(({ metadata }) => metadata);
      assert.deepEqual(new Set(left.map((each) => each?.name)), new Set(kept.map(({ metadata }) => metadata?.name)));
      for (const each of left) {
        assert.equal(each?.deletionTimestamp, undefined);
        assert.deepEqual(
          each?.ownerReferences?.map(({ name }) => name),
          ["staying"],
        );
      }
    },

  "Garbage collector should not be blocked by dependency circle": async (context) => {
    const [one, two, three] = [
      await context.pod(podSpec(context), { name: "pod1" }),
      await context.pod(podSpec(context), { name: "pod2" }),
      await context.pod(podSpec(context), { name: "pod3" }),
    ];
    const circle = [
      [one, three],
      [two, one],
      [three, two],
    ] as const;
    for (const [pod, owner] of circle)
      await own(context, pod, "Pod", owner, { controller: true, blockOwnerDeletion: true });
    await remove(context, "pods", one, "Foreground");
    await context.eventually("all three to be gone", async () => (await count(context, "pods")) === 0);
  },
};
