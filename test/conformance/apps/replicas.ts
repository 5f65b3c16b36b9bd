// Replicated servers: each replica responds with its own name.
import assert from "node:assert/strict";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type Trial } from "../framework/trial.ts";

const labels = { app: "web" };

async function checkServing(trial: Trial, collection: string, selector: object): Promise<void> {
  const template = { metadata: { labels }, spec: { containers: [agnhost(trial, ["serve-hostname"])] } };
  await trial.create(collection, { metadata: { name: "web" }, spec: { replicas: 2, selector, template } });
  const pods = await trial.eventually("two ready replicas", async () => {
    const ready = (await podsWith(trial, "app=web")).filter(isReady);
    return ready.length === 2 && ready;
  });
  for (const { metadata } of pods) {
    const path = `/api/v1/namespaces/${trial.namespace}/pods/${metadata?.name}:9376/proxy/`;
    assert.equal(await trial.eventually("an answer", () => trial.api.text(path)), metadata?.name);
  }
}

export const tests: Tests = {
  "ReplicaSet should serve a basic image on each replica with a public image": (trial) =>
    checkServing(trial, "/apis/apps/v1/namespaces/{namespace}/replicasets", { matchLabels: labels }),
  "ReplicationController should serve a basic image on each replica with a public image": (trial) =>
    checkServing(trial, "replicationcontrollers", labels),
};
