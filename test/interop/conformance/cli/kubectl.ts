// Whole applications through kubectl, as people use it.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, kubectl, type TestContext } from "../framework/test-context.ts";
import { waitForServiceAccount } from "../framework/workloads.ts";

function run(context: TestContext, ...args: string[]): Promise<string> {
  return kubectl(context.kubeconfig, ["-n", context.namespace, ...args]);
}

/** Waits until so many pods of the label run, each answering through the API server. */
async function validate(context: TestContext, app: string, count: number): Promise<void> {
  await context.eventually(`${count} pods that serve`, async () => {
    const { items } = await context.read<{ items: V1Pod[] }>(`pods?labelSelector=app=${app}`);
    const running = items.filter(({ metadata, status }) => status?.phase === "Running" && !metadata?.deletionTimestamp);
    if (items.length !== count || running.length !== count) return false;
    for (const { metadata } of running) {
      const path = `/api/v1/namespaces/${context.namespace}/pods/${metadata?.name}:9376/proxy/`;
      if ((await context.api.text(path)) !== metadata?.name) return false;
    }
    return true;
  });
}

async function startDemo(context: TestContext): Promise<void> {
  const labels = { app: "update-demo" };
  await context.create("replicationcontrollers", {
    metadata: { name: "update-demo" },
    spec: {
      replicas: 2,
      selector: labels,
      template: { metadata: { labels }, spec: { containers: [agnhost(context, ["serve-hostname"])] } },
    },
  });
  await validate(context, "update-demo", 2);
}

/** A tier of the guestbook: pods, and a service under their name. */
async function startTier(
  context: TestContext,
  name: string,
  replicas: number,
  port: number,
  flags: readonly string[],
): Promise<void> {
  const labels = { app: name };
  await context.create("/apis/apps/v1/namespaces/{namespace}/deployments", {
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [agnhost(context, ["guestbook", ...flags])] } },
    },
  });
  await context.create("services", { metadata: { name }, spec: { selector: labels, ports: [{ port }] } });
  await run(context, "rollout", "status", `deployment/${name}`, "--timeout=180s");
}

export const tests: Tests = {
  "Kubectl client Update Demo should create and stop a replication controller": async (context) => {
    await startDemo(context);
    await run(context, "delete", "replicationcontroller/update-demo", "--grace-period=0", "--force");
    await validate(context, "update-demo", 0);
  },

  "Kubectl client Update Demo should scale a replication controller": async (context) => {
    await startDemo(context);
    for (const count of [1, 2]) {
      await run(context, "scale", "replicationcontroller/update-demo", `--replicas=${count}`, "--timeout=5m");
      await validate(context, "update-demo", count);
    }
  },

  "Kubectl client Guestbook application should create and stop a working application": async (context) => {
    await startTier(context, "agnhost-primary", 1, 6379, ["--http-port=6379"]);
    await startTier(context, "agnhost-replica", 2, 6379, ["--replicaof=agnhost-primary", "--http-port=6379"]);
    await startTier(context, "frontend", 3, 80, ["--backend-port=6379"]);
    const path = `/api/v1/namespaces/${context.namespace}/services/frontend/proxy/guestbook`;
    const answers = (query: string, expected: object): Promise<unknown> =>
      context.eventually(`${JSON.stringify(expected)} in answer to ${query}`, async () =>
        isDeepStrictEqual(JSON.parse(await context.api.text(`${path}?${query}`)), expected),
      );
    await answers("cmd=get&key=messages", { data: "" });
    await answers("cmd=set&key=messages&value=TestEntry", { message: "Updated" });
    await answers("cmd=get&key=messages", { data: "TestEntry" });
  },

  "Kubectl logs logs should be able to retrieve and filter logs": async (context) => {
    const flags = ["logs-generator", "--log-lines-total", "100", "--run-duration", "20s"];
    await waitForServiceAccount(context);
    await run(context, "run", "logs-generator", `--image=${context.image}`, "--restart=Never", "--", ...flags);
    const logs = (...more: string[]): Promise<string> => run(context, "logs", "logs-generator", ...more);
    await context.eventually("ten lines", async () => (await logs()).split("\n").length > 10);
    assert.match(await logs("--tail=1"), /^[^\n]+\n$/);
    assert.equal((await logs("--limit-bytes=1")).length, 1);
    const [time = ""] = (await logs("--tail=1", "--timestamps")).split(" ");
    assert.ok(Math.abs(Date.parse(time) - Date.now()) < 600_000, time);
    await context.podUntil("logs-generator", "the last line", ({ status }) => status?.phase === "Succeeded");
    const recent = await logs("--since=1s");
    const all = await logs("--since=24h");
    assert.ok(recent.length < all.length, `${recent.length} and ${all.length} bytes`);
    assert.equal(all.trim().split("\n").length, 100);
  },
};
