// Replicated servers: each replica responds with its own name.
import assert from "node:assert/strict";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type TestContext } from "../framework/test-context.ts";

const labels = { app: "web" };

async function checkServing(context: TestContext, collection: string, selector: object): Promise<void> {
  const template = { metadata: { labels }, spec: { containers: [agnhost(context, ["serve-hostname"])] } };
  await context.create(collection, { metadata: { name: "web" }, spec: { replicas: 2, selector, template } });
  const pods = await context.eventually("two ready replicas", async () => {
    const ready = (await podsWith(context, "app=web")).filter(isReady);
    return ready.length === 2 && ready;
  });
  for (const { metadata } of pods) {
    const path = `/api/v1/namespaces/${context.namespace}/pods/${metadata?.name}:9376/proxy/`;
    assert.equal(await context.eventually("an answer", () => context.api.text(path)), metadata?.name);
  }
}

export const tests: Tests = {
  "ReplicaSet should serve a basic image on each replica with a public image": (context) =>
    checkServing(context, "/apis/apps/v1/namespaces/{namespace}/replicasets", { matchLabels: labels }),
  "ReplicationController should serve a basic image on each replica with a public image": (context) =>
    checkServing(context, "replicationcontrollers", labels),
};
