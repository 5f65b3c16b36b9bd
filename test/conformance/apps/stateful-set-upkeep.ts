// StatefulSets: partitioned updates, pods that the kubelet rejects, and API operations.
import assert from "node:assert/strict";
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";
import {
  collections,
  hasScale,
  hasStatus,
  isListedAndDeleted,
  type PodWish,
  pods,
  replicated,
  revisionNow,
} from "../framework/workloads.ts";

const { statefulSets } = collections;
const path = `${statefulSets}/web`;

function specFor(trial: Trial, replicas: number, pod?: PodWish) {
  return { serviceName: "web", ...replicated(trial, replicas, pod) };
}

async function start(trial: Trial, spec: object): Promise<void> {
  await trial.create("services", {
    metadata: { name: "web" },
    spec: { clusterIP: "None", selector: { app: "web" }, ports: [{ port: 80 }] },
  });
  await trial.create(statefulSets, { metadata: { name: "web" }, spec });
}

function rollFrom(partition: number) {
  return { spec: { updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition } } } };
}

/** Waits until the pods, in order, have these revisions. */
function haveRevisions(trial: Trial, ...revisions: readonly (string | undefined)[]): Promise<unknown> {
  return trial.eventually(`pods of ${revisions.join(", ")}`, async () => {
    const found = [...(await pods(trial, revisions.length))].sort((a, b) =>
      (a.metadata?.name ?? "") < (b.metadata?.name ?? "") ? -1 : 1,
    );
    return found.every(({ metadata }, i) => metadata?.labels?.["controller-revision-hash"] === revisions[i]);
  });
}

export const tests: Tests = {
  "StatefulSet [StatefulSetBasic] should have a working scale subresource": hasScale(statefulSets, (trial) =>
    specFor(trial, 1),
  ),
  "StatefulSet [StatefulSetBasic] should validate Statefulset Status endpoints": hasStatus(
    statefulSets,
    (trial) => specFor(trial, 1),
    1,
  ),
  "StatefulSet [StatefulSetBasic] should list, patch and delete a collection of StatefulSets": isListedAndDeleted(
    statefulSets,
    (trial) => specFor(trial, 1),
    1,
  ),

  "StatefulSet [StatefulSetBasic] should perform canary updates and phased rolling updates of template modifications":
    async (trial) => {
      await start(trial, { ...specFor(trial, 3), ...rollFrom(3).spec });
      await pods(trial, 3);
      const readStatus = async () => (await trial.read<V1StatefulSet>(path)).status;
      const old = (await readStatus())?.currentRevision;
      const env = [{ name: "VERSION", value: "2" }];
      await trial.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
      const update = await trial.eventually("another revision", async () => {
        const revision = (await readStatus())?.updateRevision;
        return revision !== old && revision;
      });
      // No ordinal is at or above the partition.
      await haveRevisions(trial, old, old, old);

      await trial.patch(path, rollFrom(2));
      await haveRevisions(trial, old, old, update);
      // Deleted pods are recreated at their previous revision.
      await trial.remove("pods/web-0");
      await trial.remove("pods/web-2");
      await haveRevisions(trial, old, old, update);

      await trial.patch(path, rollFrom(1));
      await haveRevisions(trial, old, update, update);
      assert.equal((await readStatus())?.currentRevision, old);
      await trial.patch(path, rollFrom(0));
      await haveRevisions(trial, update, update, update);
      await trial.eventually("the rollout to end", async () => (await readStatus())?.currentRevision === update);
    },

  "StatefulSet [StatefulSetBasic] Should recreate evicted statefulset": async (trial) => {
    const nodeName = trial.nodes[0]?.metadata?.name as string;
    const ports = [{ containerPort: 21017, hostPort: 21017 }];
    const container = { ports };
    await trial.pod(
      { nodeName, terminationGracePeriodSeconds: 1, containers: [agnhost(trial, ["pause"], container)] },
      {
        name: "first",
      },
    );
    await trial.podUntil("first", "the first pod to run", ({ status }) => status?.phase === "Running");

    // The pod bypasses the scheduler, and the kubelet rejects it.
    const beginning = await revisionNow(trial);
    await start(trial, specFor(trial, 1, { container, spec: { nodeName } }));
    await trial.eventually("a rejected pod to be recreated", async () => {
      const events = await trial.watch<V1Pod>("pods?labelSelector=app%3Dweb", beginning, 1);
      const wasRefused = events.some(({ object }) => object.status?.phase === "Failed");
      return wasRefused && new Set(events.map(({ object }) => object.metadata?.uid)).size > 1;
    });
    await trial.remove("pods/first");
    const [pod] = await pods(trial, 1);
    assert.equal(pod?.metadata?.name, "web-0");
  },
};
