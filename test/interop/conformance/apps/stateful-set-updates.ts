// StatefulSets: partitioned updates, pods that the kubelet rejects, and API operations.
import assert from "node:assert/strict";
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";
import {
  collections,
  hasScale,
  hasStatus,
  isListedAndDeleted,
  type PodOverrides,
  pods,
  replicated,
  revisionNow,
} from "../framework/workloads.ts";

const { statefulSets } = collections;
const path = `${statefulSets}/web`;

function specFor(context: TestContext, replicas: number, pod?: PodOverrides) {
  return { serviceName: "web", ...replicated(context, replicas, pod) };
}

async function start(context: TestContext, spec: object): Promise<void> {
  await context.create("services", {
    metadata: { name: "web" },
    spec: { clusterIP: "None", selector: { app: "web" }, ports: [{ port: 80 }] },
  });
  await context.create(statefulSets, { metadata: { name: "web" }, spec });
}

function rollFrom(partition: number) {
  return { spec: { updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition } } } };
}

/** Waits until the pods, in order, have these revisions. */
function haveRevisions(context: TestContext, ...revisions: readonly (string | undefined)[]): Promise<unknown> {
  return context.eventually(`pods of ${revisions.join(", ")}`, async () => {
    const found = [...(await pods(context, revisions.length))].sort((a, b) =>
      (a.metadata?.name ?? "") < (b.metadata?.name ?? "") ? -1 : 1,
    );
    return found.every(({ metadata }, i) => metadata?.labels?.["controller-revision-hash"] === revisions[i]);
  });
}

export const tests: Tests = {
  "StatefulSet [StatefulSetBasic] should have a working scale subresource": hasScale(statefulSets, (context) =>
    specFor(context, 1),
  ),
  "StatefulSet [StatefulSetBasic] should validate Statefulset Status endpoints": hasStatus(
    statefulSets,
    (context) => specFor(context, 1),
    1,
  ),
  "StatefulSet [StatefulSetBasic] should list, patch and delete a collection of StatefulSets": isListedAndDeleted(
    statefulSets,
    (context) => specFor(context, 1),
    1,
  ),

  "StatefulSet [StatefulSetBasic] should perform canary updates and phased rolling updates of template modifications":
    async (context) => {
      await start(context, { ...specFor(context, 3), ...rollFrom(3).spec });
      await pods(context, 3);
      const readStatus = async () => (await context.read<V1StatefulSet>(path)).status;
      const old = (await readStatus())?.currentRevision;
      const env = [{ name: "VERSION", value: "2" }];
      await context.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
      const update = await context.eventually("another revision", async () => {
        const revision = (await readStatus())?.updateRevision;
        return revision !== old && revision;
      });
      // No ordinal is at or above the partition.
      await haveRevisions(context, old, old, old);

      await context.patch(path, rollFrom(2));
      await haveRevisions(context, old, old, update);
      // Deleted pods are recreated at their previous revision.
      await context.remove("pods/web-0");
      await context.remove("pods/web-2");
      await haveRevisions(context, old, old, update);

      await context.patch(path, rollFrom(1));
      await haveRevisions(context, old, update, update);
      assert.equal((await readStatus())?.currentRevision, old);
      await context.patch(path, rollFrom(0));
      await haveRevisions(context, update, update, update);
      await context.eventually("the rollout to end", async () => (await readStatus())?.currentRevision === update);
    },

  "StatefulSet [StatefulSetBasic] Should recreate evicted statefulset": async (context) => {
    const nodeName = context.nodes[0]?.metadata?.name as string;
    const ports = [{ containerPort: 21017, hostPort: 21017 }];
    const container = { ports };
    await context.pod(
      { nodeName, terminationGracePeriodSeconds: 1, containers: [agnhost(context, ["pause"], container)] },
      {
        name: "first",
      },
    );
    await context.podUntil("first", "the first pod to run", ({ status }) => status?.phase === "Running");

    // The pod bypasses the scheduler, and the kubelet rejects it.
    const beginning = await revisionNow(context);
    await start(context, specFor(context, 1, { container, spec: { nodeName } }));
    await context.eventually("a rejected pod to be recreated", async () => {
      const events = await context.watch<V1Pod>("pods?labelSelector=app%3Dweb", beginning, 1);
      const wasRefused = events.some(({ object }) => object.status?.phase === "Failed");
      return wasRefused && new Set(events.map(({ object }) => object.metadata?.uid)).size > 1;
    });
    await context.remove("pods/first");
    const [pod] = await pods(context, 1);
    assert.equal(pod?.metadata?.name, "web-0");
  },
};
