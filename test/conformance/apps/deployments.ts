// Deployments: rollouts, and their effect on ReplicaSets.
import assert from "node:assert/strict";
import type { V1Deployment, V1Pod, V1ReplicaSet } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import type { Trial } from "../framework/trial.ts";
import {
  collections,
  hasScale,
  hasStatus,
  labels,
  missingImage,
  pods,
  replicated,
  revisionNow,
} from "../framework/workloads.ts";

const { deployments, replicaSets } = collections;
const revisionAnnotation = "deployment.kubernetes.io/revision";

async function start(trial: Trial, replicas: number, more: object = {}): Promise<void> {
  await trial.create(deployments, { metadata: { name: "web" }, spec: { ...replicated(trial, replicas), ...more } });
}

/** Another template, told apart by a variable. */
async function changeTemplate(trial: Trial, container: object): Promise<void> {
  await trial.patch(`${deployments}/web`, { spec: { template: { spec: { containers: [container] } } } });
}

function version(value: string): object {
  return { name: "agnhost", env: [{ name: "VERSION", value }] };
}

/** Waits until all pods are of the last template. */
function rolledOut(trial: Trial): Promise<V1Deployment> {
  return trial.eventually("the rollout to end", async () => {
    const deployment = await trial.read<V1Deployment>(`${deployments}/web`);
    const { metadata, spec, status } = deployment;
    const isSeen = status?.observedGeneration === metadata?.generation;
    const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
    return isSeen && counts.every((count) => count === spec?.replicas) && deployment;
  });
}

async function sets(trial: Trial): Promise<readonly V1ReplicaSet[]> {
  const { items } = await trial.read<{ items: V1ReplicaSet[] }>(replicaSets);
  const revisionOf = ({ metadata }: V1ReplicaSet) => BigInt(metadata?.annotations?.[revisionAnnotation] ?? 0);
  return items.sort((a, b) => (revisionOf(a) < revisionOf(b) ? -1 : 1));
}

/** Creates a ReplicaSet for a later Deployment to adopt. */
async function startOlderSet(trial: Trial, annotations: Readonly<Record<string, string>> = {}): Promise<void> {
  const spec = replicated(trial, 1, { container: { env: [{ name: "VERSION", value: "0" }] } });
  await trial.create(replicaSets, { metadata: { name: "older", labels, annotations }, spec });
  await pods(trial, 1);
}

function waitForSizes(trial: Trial, ...sizes: readonly number[]): Promise<unknown> {
  return trial.eventually(`replica sets of ${sizes.join(" and ")}`, async () => {
    const found = (await sets(trial)).map(({ spec }) => spec?.replicas);
    return found.join() === sizes.join();
  });
}

export const tests: Tests = {
  "Deployment should run the lifecycle of a Deployment": async (trial) => {
    const beginning = await revisionNow(trial);
    const own = { "test-deployment": trial.namespace };
    await trial.create(deployments, { metadata: { name: "web", labels: own }, spec: replicated(trial, 2) });
    await rolledOut(trial);
    await trial.patch(`${deployments}/web`, {
      metadata: { labels: { patched: "true" } },
      spec: { replicas: 1, template: { spec: { containers: [version("2")] } } },
    });
    const { metadata, spec } = await rolledOut(trial);
    assert.equal(metadata?.labels?.["patched"], "true");
    assert.equal(spec?.replicas, 1);
    const everywhere = `/apis/apps/v1/deployments?labelSelector=test-deployment%3D${trial.namespace}`;
    assert.equal((await trial.read<{ items: unknown[] }>(everywhere)).items.length, 1);

    await trial.patch(`${deployments}/web/scale`, { spec: { replicas: 2 } });
    await rolledOut(trial);
    const patched = await trial.patch<V1Deployment>(`${deployments}/web/status`, { status: { readyReplicas: 0 } });
    assert.equal(patched.status?.readyReplicas ?? 0, 0);
    assert.equal((await trial.read<V1Deployment>(`${deployments}/web/status`)).metadata?.name, "web");

    await trial.remove(`${deployments}?labelSelector=test-deployment%3D${trial.namespace}`);
    await trial.eventually("the deployment to be gone", () => isGone(trial, `${deployments}/web`));
    const events = await trial.watch(deployments, beginning);
    assert.equal(events[0]?.type, "ADDED");
    assert.equal(events.at(-1)?.type, "DELETED");
  },

  "Deployment should have a working scale subresource": hasScale(deployments, (trial) => replicated(trial, 1)),
  "Deployment should validate Deployment Status endpoints": hasStatus(deployments, (trial) => replicated(trial, 1), 1),

  "Deployment RecreateDeployment should delete old pods and create new ones": async (trial) => {
    await start(trial, 2, { strategy: { type: "Recreate" } });
    await rolledOut(trial);
    const before = await revisionNow(trial);
    await changeTemplate(trial, version("2"));
    await rolledOut(trial);
    const [older, newer] = await sets(trial);
    assert.equal(older?.spec?.replicas, 0);
    assert.equal(newer?.spec?.replicas, 2);
    // The first new pod comes after the last old one ended.
    const events = await trial.watch<V1Pod>("pods?labelSelector=app%3Dweb", before);
    const isOld = ({ metadata }: V1Pod): boolean => metadata?.name?.startsWith(older?.metadata?.name ?? "") === true;
    const firstRun = events.findIndex(({ object }) => !isOld(object) && object.status?.phase === "Running");
    const lastOld = events.findLastIndex(({ object }) => isOld(object) && object.status?.phase === "Running");
    assert.ok(lastOld < firstRun, "old and new pods ran at once");
  },

  "Deployment RollingUpdateDeployment should delete old pods and create new ones": async (trial) => {
    // Larger than a double can represent exactly.
    await startOlderSet(trial, { [revisionAnnotation]: "3546343826724305832" });
    await start(trial, 1);
    const { metadata } = await rolledOut(trial);
    assert.equal(metadata?.annotations?.[revisionAnnotation], "3546343826724305833");
    await pods(trial, 1);
    const [older, newer] = await sets(trial);
    assert.equal(older?.metadata?.name, "older");
    assert.equal(older.metadata.ownerReferences?.[0]?.uid, metadata.uid);
    assert.equal(older.spec?.replicas, 0);
    assert.equal(newer?.metadata?.annotations?.[revisionAnnotation], "3546343826724305833");
  },

  "Deployment deployment should delete old replica sets": async (trial) => {
    await startOlderSet(trial);
    await start(trial, 1, { revisionHistoryLimit: 0 });
    await rolledOut(trial);
    await trial.eventually("the older set to be gone", () => isGone(trial, `${replicaSets}/older`));
    assert.equal((await sets(trial)).length, 1);
  },

  "Deployment deployment should support proportional scaling": async (trial) => {
    await start(trial, 10, { strategy: { rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } } });
    await rolledOut(trial);
    // The new pods never start, so the rollout stalls at its maxSurge and maxUnavailable limits.
    await changeTemplate(trial, { name: "agnhost", image: missingImage });
    await waitForSizes(trial, 8, 5);
    await trial.eventually("eight to be available", async () => {
      const { status } = await trial.read<V1Deployment>(`${deployments}/web`);
      return status?.availableReplicas === 8 && status.replicas === 13;
    });
    await trial.patch(`${deployments}/web`, { spec: { replicas: 30 } });
    await waitForSizes(trial, 20, 13);
  },

  "Deployment deployment should support rollover": async (trial) => {
    await startOlderSet(trial);
    await start(trial, 1, {
      minReadySeconds: 5,
      strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      ...replicated(trial, 1, { container: { image: missingImage } }),
    });
    await waitForSizes(trial, 1, 1);
    // Roll over to another template while that rollout is stuck.
    await changeTemplate(trial, { name: "agnhost", image: trial.image });
    const { metadata } = await rolledOut(trial);
    assert.equal(metadata?.annotations?.[revisionAnnotation], "2");
    await waitForSizes(trial, 0, 0, 1);
    const [pod] = await pods(trial, 1);
    assert.equal(pod?.spec?.containers[0]?.image, trial.image);
  },
};
