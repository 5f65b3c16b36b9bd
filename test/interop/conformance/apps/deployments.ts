// Deployments: rollouts, and their effect on ReplicaSets.
import assert from "node:assert/strict";
import type { V1Deployment, V1Pod, V1ReplicaSet } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";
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

async function start(context: TestContext, replicas: number, more: object = {}): Promise<void> {
  await context.create(deployments, { metadata: { name: "web" }, spec: { ...replicated(context, replicas), ...more } });
}

/** Another template, told apart by a variable. */
async function changeTemplate(context: TestContext, container: object): Promise<void> {
  await context.patch(`${deployments}/web`, { spec: { template: { spec: { containers: [container] } } } });
}

function version(value: string): object {
  return { name: "agnhost", env: [{ name: "VERSION", value }] };
}

/** Waits until all pods are of the last template. */
function rolledOut(context: TestContext): Promise<V1Deployment> {
  return context.eventually("the rollout to end", async () => {
    const deployment = await context.read<V1Deployment>(`${deployments}/web`);
    const { metadata, spec, status } = deployment;
    const isSeen = status?.observedGeneration === metadata?.generation;
    const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
    return isSeen && counts.every((count) => count === spec?.replicas) && deployment;
  });
}

async function sets(context: TestContext): Promise<readonly V1ReplicaSet[]> {
  const { items } = await context.read<{ items: V1ReplicaSet[] }>(replicaSets);
  const revisionOf = ({ metadata }: V1ReplicaSet) => BigInt(metadata?.annotations?.[revisionAnnotation] ?? 0);
  return items.sort((a, b) => (revisionOf(a) < revisionOf(b) ? -1 : 1));
}

/** Creates a ReplicaSet for a later Deployment to adopt. */
async function startOlderSet(context: TestContext, annotations: Readonly<Record<string, string>> = {}): Promise<void> {
  const spec = replicated(context, 1, { container: { env: [{ name: "VERSION", value: "0" }] } });
  await context.create(replicaSets, { metadata: { name: "older", labels, annotations }, spec });
  await pods(context, 1);
}

function waitForSizes(context: TestContext, ...sizes: readonly number[]): Promise<unknown> {
  return context.eventually(`replica sets of ${sizes.join(" and ")}`, async () => {
    const found = (await sets(context)).map(({ spec }) => spec?.replicas);
    return found.join() === sizes.join();
  });
}

export const tests: Tests = {
  "Deployment should run the lifecycle of a Deployment": async (context) => {
    const beginning = await revisionNow(context);
    const own = { "test-deployment": context.namespace };
    await context.create(deployments, { metadata: { name: "web", labels: own }, spec: replicated(context, 2) });
    await rolledOut(context);
    await context.patch(`${deployments}/web`, {
      metadata: { labels: { patched: "true" } },
      spec: { replicas: 1, template: { spec: { containers: [version("2")] } } },
    });
    const { metadata, spec } = await rolledOut(context);
    assert.equal(metadata?.labels?.["patched"], "true");
    assert.equal(spec?.replicas, 1);
    const everywhere = `/apis/apps/v1/deployments?labelSelector=test-deployment%3D${context.namespace}`;
    assert.equal((await context.read<{ items: unknown[] }>(everywhere)).items.length, 1);

    await context.patch(`${deployments}/web/scale`, { spec: { replicas: 2 } });
    await rolledOut(context);
    const patched = await context.patch<V1Deployment>(`${deployments}/web/status`, {
      status: { readyReplicas: 0, availableReplicas: 0 },
    });
    assert.equal(patched.status?.readyReplicas ?? 0, 0);
    assert.equal((await context.read<V1Deployment>(`${deployments}/web/status`)).metadata?.name, "web");

    await context.remove(`${deployments}?labelSelector=test-deployment%3D${context.namespace}`);
    await context.eventually("the deployment to be gone", () => isGone(context, `${deployments}/web`));
    const events = await context.watch(deployments, beginning);
    assert.equal(events[0]?.type, "ADDED");
    assert.equal(events.at(-1)?.type, "DELETED");
  },

  "Deployment should have a working scale subresource": hasScale(deployments, (context) => replicated(context, 1)),
  "Deployment should validate Deployment Status endpoints": hasStatus(
    deployments,
    (context) => replicated(context, 1),
    1,
  ),

  "Deployment RecreateDeployment should delete old pods and create new ones": async (context) => {
    await start(context, 2, { strategy: { type: "Recreate" } });
    await rolledOut(context);
    const before = await revisionNow(context);
    await changeTemplate(context, version("2"));
    await rolledOut(context);
    const [older, newer] = await sets(context);
    assert.equal(older?.spec?.replicas, 0);
    assert.equal(newer?.spec?.replicas, 2);
    // The first new pod comes after the last old one ended.
    const events = await context.watch<V1Pod>("pods?labelSelector=app%3Dweb", before);
    const isOld = ({ metadata }: V1Pod): boolean => metadata?.name?.startsWith(older?.metadata?.name ?? "") === true;
    const firstRun = events.findIndex(({ object }) => !isOld(object) && object.status?.phase === "Running");
    const lastOld = events.findLastIndex(({ object }) => isOld(object) && object.status?.phase === "Running");
    assert.ok(lastOld < firstRun, "old and new pods ran at once");
  },

  "Deployment RollingUpdateDeployment should delete old pods and create new ones": async (context) => {
    // Larger than a double can represent exactly.
    await startOlderSet(context, { [revisionAnnotation]: "3546343826724305832" });
    await start(context, 1);
    const { metadata } = await rolledOut(context);
    assert.equal(metadata?.annotations?.[revisionAnnotation], "3546343826724305833");
    await pods(context, 1);
    const [older, newer] = await sets(context);
    assert.equal(older?.metadata?.name, "older");
    assert.equal(older.metadata.ownerReferences?.[0]?.uid, metadata.uid);
    assert.equal(older.spec?.replicas, 0);
    assert.equal(newer?.metadata?.annotations?.[revisionAnnotation], "3546343826724305833");
  },

  "Deployment deployment should delete old replica sets": async (context) => {
    await startOlderSet(context);
    await start(context, 1, { revisionHistoryLimit: 0 });
    await rolledOut(context);
    await context.eventually("the older set to be gone", () => isGone(context, `${replicaSets}/older`));
    assert.equal((await sets(context)).length, 1);
  },

  "Deployment deployment should support proportional scaling": async (context) => {
    await start(context, 10, { strategy: { rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } } });
    await rolledOut(context);
    // The new pods never start, so the rollout stalls at its maxSurge and maxUnavailable limits.
    await changeTemplate(context, { name: "agnhost", image: missingImage });
    await waitForSizes(context, 8, 5);
    await context.eventually("eight to be available", async () => {
      const { status } = await context.read<V1Deployment>(`${deployments}/web`);
      return status?.availableReplicas === 8 && status.replicas === 13;
    });
    await context.patch(`${deployments}/web`, { spec: { replicas: 30 } });
    await waitForSizes(context, 20, 13);
  },

  "Deployment deployment should support rollover": async (context) => {
    await startOlderSet(context);
    await start(context, 1, {
      minReadySeconds: 5,
      strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      ...replicated(context, 1, { container: { image: missingImage } }),
    });
    await waitForSizes(context, 1, 1);
    // Roll over to another template while that rollout is stuck.
    await changeTemplate(context, { name: "agnhost", image: context.image });
    const { metadata } = await rolledOut(context);
    assert.equal(metadata?.annotations?.[revisionAnnotation], "2");
    await waitForSizes(context, 0, 0, 1);
    const [pod] = await pods(context, 1);
    assert.equal(pod?.spec?.containers[0]?.image, context.image);
  },
};
