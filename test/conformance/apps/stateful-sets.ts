// StatefulSets: ordered scaling and updates, which wait for unhealthy pods unless the policy is Parallel.
import assert from "node:assert/strict";
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type Trial } from "../framework/trial.ts";

const sets = "/apis/apps/v1/namespaces/{namespace}/statefulsets";
const labels = { app: "web" };

async function start(trial: Trial, replicas: number, podManagementPolicy = "OrderedReady"): Promise<void> {
  await trial.create("services", {
    metadata: { name: "web" },
    spec: { clusterIP: "None", selector: labels, ports: [{ port: 80 }] },
  });
  // Tests control readiness through this probe: see `makeIll`.
  const readinessProbe = {
    periodSeconds: 1,
    failureThreshold: 1,
    timeoutSeconds: 5,
    exec: { command: ["test", "!", "-e", "/tmp/ill"] },
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [agnhost(trial, ["test-webserver"], { readinessProbe })],
  };
  await trial.create(sets, {
    metadata: { name: "web" },
    spec: {
      replicas,
      podManagementPolicy,
      serviceName: "web",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  });
  await reaches(trial, replicas);
}

function readSet(trial: Trial): Promise<V1StatefulSet> {
  return trial.read<V1StatefulSet>(`${sets}/web`);
}

/** Waits until there are so many pods, all of them ready. */
function reaches(trial: Trial, count: number): Promise<readonly V1Pod[]> {
  return trial.eventually(`${count} ready pods`, async () => {
    const pods = await podsWith(trial, "app=web");
    return pods.length === count && pods.every(isReady) && pods;
  });
}

/** The number of pods does not change for ten seconds. */
async function staysAt(trial: Trial, count: number): Promise<void> {
  const end = performance.now() + 10_000;
  await trial.eventually("ten seconds to pass", async () => {
    assert.equal((await podsWith(trial, "app=web")).length, count);
    return performance.now() > end;
  });
}

/** Makes all pods unready, or those that are named, and waits until the set knows. */
async function makeIll(trial: Trial, ...names: string[]): Promise<void> {
  const pods = (await podsWith(trial, "app=web")).map(({ metadata }) => metadata?.name as string);
  const ill = names.length === 0 ? pods : names;
  for (const name of ill) await trial.exec(name, ["touch", "/tmp/ill"]);
  await trial.eventually(
    `${ill.join(", ")} not to be ready`,
    async () => ((await readSet(trial)).status?.readyReplicas ?? 0) === pods.length - ill.length,
  );
}

/** Makes every pod ready again. Meanwhile the set may go on, and take some of them away. */
async function makeWell(trial: Trial): Promise<void> {
  const names = async (): Promise<readonly (string | undefined)[]> =>
    (await podsWith(trial, "app=web"))
      .filter(({ metadata }) => metadata?.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata?.name);
  for (const name of await names()) {
    await trial.eventually(`${name} to be ready`, async () => {
      const isDone = await trial.exec(name as string, ["rm", "-f", "/tmp/ill"]).then(
        () => true,
        () => false,
      );
      return isDone || !(await names()).includes(name);
    });
  }
}

async function scale(trial: Trial, replicas: number): Promise<void> {
  await trial.patch(`${sets}/web`, { spec: { replicas } });
}

/** Names of the pods that came or went after a revision, in order. */
async function changesSince(trial: Trial, revision: string, type: "ADDED" | "DELETED"): Promise<readonly string[]> {
  const events = await trial.watch<V1Pod>("pods?labelSelector=app%3Dweb", revision);
  return events.filter((event) => event.type === type).map(({ object }) => object.metadata?.name as string);
}

async function revisionNow(trial: Trial): Promise<string> {
  return (await trial.read<{ metadata: { resourceVersion: string } }>("pods")).metadata.resourceVersion;
}

/** Changes the template while one pod is unready, so that the rollout has to wait. Returns the final revision. */
async function rollTo(trial: Trial, version: string): Promise<string> {
  const { status } = await readSet(trial);
  await makeIll(trial, "web-1");
  const env = [{ name: "VERSION", value: version }];
  await trial.patch(`${sets}/web`, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
  const update = await trial.eventually("another revision", async () => {
    const seen = (await readSet(trial)).status;
    return seen?.updateRevision !== status?.currentRevision && seen?.updateRevision;
  });
  assert.equal((await readSet(trial)).status?.currentRevision, status?.currentRevision);
  await makeWell(trial);
  await trial.eventually("the rollout to end", async () => (await readSet(trial)).status?.currentRevision === update);
  for (const { metadata, spec } of await reaches(trial, 3)) {
    assert.equal(metadata?.labels?.["controller-revision-hash"], update);
    assert.deepEqual(spec?.containers[0]?.env, env);
  }
  return update;
}

export const tests: Tests = {
  "StatefulSet [StatefulSetBasic] Scaling should happen in predictable order and halt if any stateful pod is unhealthy [Slow]":
    async (trial) => {
      const beginning = await revisionNow(trial);
      await start(trial, 1);
      await makeIll(trial);
      await scale(trial, 3);
      await staysAt(trial, 1);
      await makeWell(trial);
      await reaches(trial, 3);
      assert.deepEqual(await changesSince(trial, beginning, "ADDED"), ["web-0", "web-1", "web-2"]);

      const top = await revisionNow(trial);
      await makeIll(trial);
      await scale(trial, 0);
      await staysAt(trial, 3);
      await makeWell(trial);
      await reaches(trial, 0);
      assert.deepEqual(await changesSince(trial, top, "DELETED"), ["web-2", "web-1", "web-0"]);
    },

  "StatefulSet [StatefulSetBasic] Burst scaling should run to completion even with unhealthy pods [Slow]": async (
    trial,
  ) => {
    await start(trial, 1, "Parallel");
    await makeIll(trial);
    await scale(trial, 3);
    await trial.eventually("three pods", async () => (await podsWith(trial, "app=web")).length === 3);
    await makeWell(trial);
    await reaches(trial, 3);
    await makeIll(trial);
    await scale(trial, 0);
    await reaches(trial, 0);
  },

  "StatefulSet [StatefulSetBasic] should perform rolling updates and roll backs of template modifications": async (
    trial,
  ) => {
    await start(trial, 3);
    const first = await rollTo(trial, "1");
    assert.notEqual(await rollTo(trial, "2"), first);
    // Returning to an earlier template reuses its revision.
    assert.equal(await rollTo(trial, "1"), first);
  },
};
