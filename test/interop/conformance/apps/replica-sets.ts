// ReplicaSets and ReplicationControllers: adoption and release, scaling, and API operations.
import assert from "node:assert/strict";
import type { V1Pod, V1ReplicationController } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";
import {
  collections,
  hasScale,
  hasStatus,
  isListedAndDeleted,
  labels,
  pods,
  replicated,
  revisionNow,
  type Stored,
  template,
} from "../framework/workloads.ts";

const { replicaSets, replicationControllers } = collections;

/** As `replicated`, for the older kind: its selector is a map. */
function controlled(context: TestContext, replicas: number) {
  return { replicas, selector: labels, template: template(context) };
}

function ownerOf({ metadata }: V1Pod): string | undefined {
  return metadata?.ownerReferences?.find(({ controller }) => controller === true)?.uid;
}

/** An existing pod with matching labels is adopted. */
async function adopts(context: TestContext, collection: string, spec: object): Promise<void> {
  await context.pod({ containers: [agnhost(context, ["pause"])] }, { name: "first", labels });
  await pods(context, 1);
  const { metadata } = await context.create<Stored>(collection, { metadata: { name: "web" }, spec });
  await context.podUntil("first", "the pod to be adopted", (pod) => ownerOf(pod) === metadata.uid);
  assert.equal((await pods(context, 1))[0]?.metadata?.name, "first");
}

/** A relabelled pod is released and replaced. */
async function releases(context: TestContext, name: string): Promise<void> {
  await context.patch(`pods/${name}`, { metadata: { labels: { app: "other" } } });
  await context.podUntil(name, "the pod to be released", (pod) => ownerOf(pod) === undefined);
  assert.notEqual((await pods(context, 1))[0]?.metadata?.name, name);
}

const replaceAndPatch: TestBody = async (context) => {
  const path = `${replicaSets}/web`;
  await context.create(replicaSets, { metadata: { name: "web" }, spec: replicated(context, 1) });
  await pods(context, 1);
  await context.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await pods(context, 2);
  const change = { template: { spec: { containers: [{ name: "agnhost", env: [{ name: "VERSION", value: "2" }] }] } } };
  const patched = await context.patch<Stored>(path, {
    metadata: { labels: { patched: "true" } },
    spec: { replicas: 3, ...change },
  });
  assert.equal(patched.metadata.labels?.["patched"], "true");
  assert.equal(patched.spec.replicas, 3);
  await pods(context, 3);
  await replace<Stored>(context, path, (old) => ({ ...old, spec: { ...old.spec, replicas: 1 } }));
  await pods(context, 1);
};

const lifecycleOfController: TestBody = async (context) => {
  const beginning = await revisionNow(context);
  const path = `${replicationControllers}/web`;
  const own = { "test-rc": context.namespace };
  await context.create(replicationControllers, {
    metadata: { name: "web", labels: own },
    spec: controlled(context, 1),
  });
  await pods(context, 1);
  await context.patch(path, { metadata: { labels: { patched: "true" } } });
  await context.patch(`${path}/status`, { status: { readyReplicas: 0, availableReplicas: 0 } });
  assert.equal((await context.read<V1ReplicationController>(`${path}/status`)).metadata?.labels?.["patched"], "true");
  await context.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await pods(context, 2);
  await replace<Stored>(context, path, (old) => ({
    ...old,
    metadata: { ...old.metadata, annotations: { updated: "true" } },
  }));
  const everywhere = `/api/v1/replicationcontrollers?labelSelector=test-rc%3D${context.namespace}`;
  assert.equal((await context.read<{ items: unknown[] }>(everywhere)).items.length, 1);
  await context.remove(`${replicationControllers}?labelSelector=test-rc%3D${context.namespace}`);
  await context.eventually("the controller to be gone", () => isGone(context, path));
  const events = await context.watch<Stored>(replicationControllers, beginning);
  assert.equal(events[0]?.type, "ADDED");
  assert.ok(events.some(({ object }) => object.metadata.annotations?.["updated"] === "true"));
  assert.equal(events.at(-1)?.type, "DELETED");
};

/** The controller sets a failure condition while a quota blocks its pods, and clears it afterwards. */
const surfacesQuota: TestBody = async (context) => {
  const path = `${replicationControllers}/web`;
  const failure = async () => {
    const { status } = await context.read<V1ReplicationController>(path);
    return status?.conditions?.find(({ type }) => type === "ReplicaFailure");
  };
  await context.create("resourcequotas", { metadata: { name: "two" }, spec: { hard: { pods: "2" } } });
  await context.eventually("the quota to be counted", async () => {
    const { status } = await context.read<{ status?: { hard?: { pods?: string } } }>("resourcequotas/two");
    return status?.hard?.pods === "2";
  });
  await context.create(replicationControllers, { metadata: { name: "web" }, spec: controlled(context, 3) });
  const condition = await context.eventually("the controller to say what is wrong", failure);
  assert.equal(condition.status, "True");
  assert.match(condition.message ?? "", /exceeded quota/);
  await context.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await context.eventually("the condition to go", async () => (await failure()) === undefined);
};

export const tests: Tests = {
  "ReplicaSet Replace and Patch tests": replaceAndPatch,
  "ReplicaSet Replicaset should have a working scale subresource": hasScale(replicaSets, (context) =>
    replicated(context, 1),
  ),
  "ReplicaSet should validate Replicaset Status endpoints": hasStatus(
    replicaSets,
    (context) => replicated(context, 1),
    1,
  ),
  "ReplicaSet should list and delete a collection of ReplicaSets": isListedAndDeleted(
    replicaSets,
    (context) => replicated(context, 3),
    3,
  ),
  "ReplicaSet should adopt matching pods on creation and release no longer matching pods": async (context) => {
    await adopts(context, replicaSets, replicated(context, 1));
    await releases(context, "first");
  },

  "ReplicationController should adopt matching pods on creation": (context) =>
    adopts(context, replicationControllers, controlled(context, 1)),
  "ReplicationController should release no longer matching pods": async (context) => {
    await context.create(replicationControllers, { metadata: { name: "web" }, spec: controlled(context, 1) });
    const [pod] = await pods(context, 1);
    await releases(context, pod?.metadata?.name as string);
  },
  "ReplicationController should get and update a ReplicationController scale": hasScale(
    replicationControllers,
    (context) => controlled(context, 1),
  ),
  "ReplicationController should surface a failure condition on a common issue like exceeded quota": surfacesQuota,
  "ReplicationController should test the lifecycle of a ReplicationController": lifecycleOfController,
};
