// StatefulSets: ordered scaling and updates, which wait for unhealthy pods unless the policy is Parallel.
import assert from "node:assert/strict";
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type TestContext } from "../framework/test-context.ts";

const sets = "/apis/apps/v1/namespaces/{namespace}/statefulsets";
const labels = { app: "web" };

async function start(context: TestContext, replicas: number, podManagementPolicy = "OrderedReady"): Promise<void> {
  await context.create("services", {
    metadata: { name: "web" },
    spec: { clusterIP: "None", selector: labels, ports: [{ port: 80 }] },
  });
  // Tests control readiness through this probe: see `makeUnready`.
  const readinessProbe = {
    periodSeconds: 1,
    failureThreshold: 1,
    timeoutSeconds: 5,
    exec: { command: ["test", "!", "-e", "/tmp/unready"] },
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [agnhost(context, ["test-webserver"], { readinessProbe })],
  };
  await context.create(sets, {
    metadata: { name: "web" },
    spec: {
      replicas,
      podManagementPolicy,
      serviceName: "web",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  });
  await reaches(context, replicas);
}

function readSet(context: TestContext): Promise<V1StatefulSet> {
  return context.read<V1StatefulSet>(`${sets}/web`);
}

/** Waits until there are so many pods, all of them ready. */
function reaches(context: TestContext, count: number): Promise<readonly V1Pod[]> {
  return context.eventually(`${count} ready pods`, async () => {
    const pods = await podsWith(context, "app=web");
    return pods.length === count && pods.every(isReady) && pods;
  });
}

/** The number of pods does not change for ten seconds. */
async function staysAt(context: TestContext, count: number): Promise<void> {
  const end = performance.now() + 10_000;
  await context.eventually("ten seconds to pass", async () => {
    assert.equal((await podsWith(context, "app=web")).length, count);
    return performance.now() > end;
  });
}

/** Makes all pods unready, or those that are named, and waits until the set knows. */
async function makeUnready(context: TestContext, ...names: string[]): Promise<void> {
  const pods = (await podsWith(context, "app=web")).map(({ metadata }) => metadata?.name as string);
  const unready = names.length === 0 ? pods : names;
  for (const name of unready) await context.exec(name, ["touch", "/tmp/unready"]);
  await context.eventually(
    `${unready.join(", ")} not to be ready`,
    async () => ((await readSet(context)).status?.readyReplicas ?? 0) === pods.length - unready.length,
  );
}

/** Makes every pod ready again. Meanwhile the set may go on, and take some of them away. */
async function makeReady(context: TestContext): Promise<void> {
  const names = async (): Promise<readonly (string | undefined)[]> =>
    (await podsWith(context, "app=web"))
      .filter(({ metadata }) => metadata?.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata?.name);
  for (const name of await names()) {
    await context.eventually(`${name} to be ready`, async () => {
      const isDone = await context.exec(name as string, ["rm", "-f", "/tmp/unready"]).then(
        () => true,
        () => false,
      );
      return isDone || !(await names()).includes(name);
    });
  }
}

async function scale(context: TestContext, replicas: number): Promise<void> {
  await context.patch(`${sets}/web`, { spec: { replicas } });
}

/** Names of the pods that came or went after a revision, in order. */
async function changesSince(
  context: TestContext,
  revision: string,
  type: "ADDED" | "DELETED",
): Promise<readonly string[]> {
  const events = await context.watch<V1Pod>("pods?labelSelector=app%3Dweb", revision);
  return events.filter((event) => event.type === type).map(({ object }) => object.metadata?.name as string);
}

async function revisionNow(context: TestContext): Promise<string> {
  return (await context.read<{ metadata: { resourceVersion: string } }>("pods")).metadata.resourceVersion;
}

/** Changes the template while one pod is unready, so that the rollout has to wait. Returns the final revision. */
async function rollTo(context: TestContext, version: string): Promise<string> {
  const { status } = await readSet(context);
  await makeUnready(context, "web-1");
  const env = [{ name: "VERSION", value: version }];
  await context.patch(`${sets}/web`, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
  const update = await context.eventually("another revision", async () => {
    const seen = (await readSet(context)).status;
    return seen?.updateRevision !== status?.currentRevision && seen?.updateRevision;
  });
  assert.equal((await readSet(context)).status?.currentRevision, status?.currentRevision);
  await makeReady(context);
  await context.eventually(
    "the rollout to end",
    async () => (await readSet(context)).status?.currentRevision === update,
  );
  for (const { metadata, spec } of await reaches(context, 3)) {
    assert.equal(metadata?.labels?.["controller-revision-hash"], update);
    assert.deepEqual(spec?.containers[0]?.env, env);
  }
  return update;
}

export const tests: Tests = {
  "StatefulSet [StatefulSetBasic] Scaling should happen in predictable order and halt if any stateful pod is unhealthy [Slow]":
    async (context) => {
      const beginning = await revisionNow(context);
      await start(context, 1);
      await makeUnready(context);
      await scale(context, 3);
      await staysAt(context, 1);
      await makeReady(context);
      await reaches(context, 3);
      assert.deepEqual(await changesSince(context, beginning, "ADDED"), ["web-0", "web-1", "web-2"]);

      const top = await revisionNow(context);
      await makeUnready(context);
      await scale(context, 0);
      await staysAt(context, 3);
      await makeReady(context);
      await reaches(context, 0);
      assert.deepEqual(await changesSince(context, top, "DELETED"), ["web-2", "web-1", "web-0"]);
    },

  "StatefulSet [StatefulSetBasic] Burst scaling should run to completion even with unhealthy pods [Slow]": async (
    context,
  ) => {
    await start(context, 1, "Parallel");
    await makeUnready(context);
    await scale(context, 3);
    await context.eventually("three pods", async () => (await podsWith(context, "app=web")).length === 3);
    await makeReady(context);
    await reaches(context, 3);
    await makeUnready(context);
    await scale(context, 0);
    await reaches(context, 0);
  },

  "StatefulSet [StatefulSetBasic] should perform rolling updates and roll backs of template modifications": async (
    context,
  ) => {
    await start(context, 3);
    const first = await rollTo(context, "1");
    assert.notEqual(await rollTo(context, "2"), first);
    // Returning to an earlier template reuses its revision.
    assert.equal(await rollTo(context, "1"), first);
  },
};
