// ReplicaSets and ReplicationControllers: adoption and release, scaling, and API operations.
import assert from "node:assert/strict";
import type { V1Pod, V1ReplicationController } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";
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
function controlled(trial: Trial, replicas: number) {
  return { replicas, selector: labels, template: template(trial) };
}

function ownerOf({ metadata }: V1Pod): string | undefined {
  return metadata?.ownerReferences?.find(({ controller }) => controller === true)?.uid;
}

/** An existing pod with matching labels is adopted. */
async function adopts(trial: Trial, collection: string, spec: object): Promise<void> {
  await trial.pod({ containers: [agnhost(trial, ["pause"])] }, { name: "first", labels });
  await pods(trial, 1);
  const { metadata } = await trial.create<Stored>(collection, { metadata: { name: "web" }, spec });
  await trial.podUntil("first", "the pod to be adopted", (pod) => ownerOf(pod) === metadata.uid);
  assert.equal((await pods(trial, 1))[0]?.metadata?.name, "first");
}

/** A relabelled pod is released and replaced. */
async function releases(trial: Trial, name: string): Promise<void> {
  await trial.patch(`pods/${name}`, { metadata: { labels: { app: "other" } } });
  await trial.podUntil(name, "the pod to be released", (pod) => ownerOf(pod) === undefined);
  assert.notEqual((await pods(trial, 1))[0]?.metadata?.name, name);
}

const replaceAndPatch: TestBody = async (trial) => {
  const path = `${replicaSets}/web`;
  await trial.create(replicaSets, { metadata: { name: "web" }, spec: replicated(trial, 1) });
  await pods(trial, 1);
  await trial.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await pods(trial, 2);
  const change = { template: { spec: { containers: [{ name: "agnhost", env: [{ name: "VERSION", value: "2" }] }] } } };
  const patched = await trial.patch<Stored>(path, {
    metadata: { labels: { patched: "true" } },
    spec: { replicas: 3, ...change },
  });
  assert.equal(patched.metadata.labels?.["patched"], "true");
  assert.equal(patched.spec.replicas, 3);
  await pods(trial, 3);
  await replace<Stored>(trial, path, (old) => ({ ...old, spec: { ...old.spec, replicas: 1 } }));
  await pods(trial, 1);
};

const lifecycleOfController: TestBody = async (trial) => {
  const beginning = await revisionNow(trial);
  const path = `${replicationControllers}/web`;
  const own = { "test-rc": trial.namespace };
  await trial.create(replicationControllers, { metadata: { name: "web", labels: own }, spec: controlled(trial, 1) });
  await pods(trial, 1);
  await trial.patch(path, { metadata: { labels: { patched: "true" } } });
  await trial.patch(`${path}/status`, { status: { readyReplicas: 0 } });
  assert.equal((await trial.read<V1ReplicationController>(`${path}/status`)).metadata?.labels?.["patched"], "true");
  await trial.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await pods(trial, 2);
  await replace<Stored>(trial, path, (old) => ({
    ...old,
    metadata: { ...old.metadata, annotations: { updated: "true" } },
  }));
  const everywhere = `/api/v1/replicationcontrollers?labelSelector=test-rc%3D${trial.namespace}`;
  assert.equal((await trial.read<{ items: unknown[] }>(everywhere)).items.length, 1);
  await trial.remove(`${replicationControllers}?labelSelector=test-rc%3D${trial.namespace}`);
  await trial.eventually("the controller to be gone", () => isGone(trial, path));
  const events = await trial.watch<Stored>(replicationControllers, beginning);
  assert.equal(events[0]?.type, "ADDED");
  assert.ok(events.some(({ object }) => object.metadata.annotations?.["updated"] === "true"));
  assert.equal(events.at(-1)?.type, "DELETED");
};

/** The controller sets a failure condition while a quota blocks its pods, and clears it afterwards. */
const surfacesQuota: TestBody = async (trial) => {
  const path = `${replicationControllers}/web`;
  const failure = async () => {
    const { status } = await trial.read<V1ReplicationController>(path);
    return status?.conditions?.find(({ type }) => type === "ReplicaFailure");
  };
  await trial.create("resourcequotas", { metadata: { name: "two" }, spec: { hard: { pods: "2" } } });
  await trial.eventually("the quota to be counted", async () => {
    const { status } = await trial.read<{ status?: { hard?: { pods?: string } } }>("resourcequotas/two");
    return status?.hard?.pods === "2";
  });
  await trial.create(replicationControllers, { metadata: { name: "web" }, spec: controlled(trial, 3) });
  const condition = await trial.eventually("the controller to say what is wrong", failure);
  assert.equal(condition.status, "True");
  assert.match(condition.message ?? "", /exceeded quota/);
  await trial.patch(`${path}/scale`, { spec: { replicas: 2 } });
  await trial.eventually("the condition to go", async () => (await failure()) === undefined);
};

export const tests: Tests = {
  "ReplicaSet Replace and Patch tests": replaceAndPatch,
  "ReplicaSet Replicaset should have a working scale subresource": hasScale(replicaSets, (trial) =>
    replicated(trial, 1),
  ),
  "ReplicaSet should validate Replicaset Status endpoints": hasStatus(replicaSets, (trial) => replicated(trial, 1), 1),
  "ReplicaSet should list and delete a collection of ReplicaSets": isListedAndDeleted(
    replicaSets,
    (trial) => replicated(trial, 3),
    3,
  ),
  "ReplicaSet should adopt matching pods on creation and release no longer matching pods": async (trial) => {
    await adopts(trial, replicaSets, replicated(trial, 1));
    await releases(trial, "first");
  },

  "ReplicationController should adopt matching pods on creation": (trial) =>
    adopts(trial, replicationControllers, controlled(trial, 1)),
  "ReplicationController should release no longer matching pods": async (trial) => {
    await trial.create(replicationControllers, { metadata: { name: "web" }, spec: controlled(trial, 1) });
    const [pod] = await pods(trial, 1);
    await releases(trial, pod?.metadata?.name as string);
  },
  "ReplicationController should get and update a ReplicationController scale": hasScale(
    replicationControllers,
    (trial) => controlled(trial, 1),
  ),
  "ReplicationController should surface a failure condition on a common issue like exceeded quota": surfacesQuota,
  "ReplicationController should test the lifecycle of a ReplicationController": lifecycleOfController,
};
