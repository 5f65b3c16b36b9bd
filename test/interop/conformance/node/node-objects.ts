// Nodes as API objects, and taint-based eviction.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import { ready } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";

const taint = { key: "conformance.keelson.dev/evict", value: "evictTaintVal", effect: "NoExecute" } as const;

/** A pod that stays on the node for so long after it was tainted. */
async function startTolerant(
  context: TestContext,
  name: string,
  nodeName: string,
  tolerationSeconds: number,
): Promise<void> {
  const tolerations = [{ ...taint, operator: "Equal", tolerationSeconds }];
  const containers = [agnhost(context, ["pause"])];
  await context.pod({ nodeName, terminationGracePeriodSeconds: 0, tolerations, containers }, { name });
  await ready(context, name);
}

async function setTaint(context: TestContext, node: string, isThere: boolean): Promise<void> {
  await replace<V1Node>(context, `/api/v1/nodes/${node}`, (old) => {
    const others = (old.spec?.taints ?? []).filter(({ key }) => key !== taint.key);
    return { ...old, spec: { ...old.spec, taints: isThere ? [...others, taint] : others } };
  });
}

export const tests: Tests = {
  "Node Lifecycle should run through the lifecycle of a node": async (context) => {
    const name = `${context.namespace}-fake`;
    const path = `/api/v1/nodes/${name}`;
    const ready = { type: "Ready", status: "True", reason: "Test", message: "Set by a test" };
    const created = await context.create<V1Node>("/api/v1/nodes", {
      metadata: { name, labels: { fake: "node" } },
      spec: { unschedulable: true },
      status: { capacity: { cpu: "1" }, conditions: [ready] },
    });
    context.atEnd(() => context.remove(path));
    assert.equal(created.metadata?.name, name);
    assert.equal((await context.read<V1Node>(path)).metadata?.uid, created.metadata.uid);
    const patched = await context.patch<V1Node>(path, { metadata: { labels: { [name]: "patched" } } });
    assert.equal(patched.metadata?.labels?.[name], "patched");
    const updated = await replace<V1Node>(context, path, withLabels({ [name]: "updated" }));
    assert.equal(updated.metadata?.labels?.[name], "updated");
    const status = { conditions: [{ ...ready, message: "Patched by a test" }] };
    const reported = await context.patch<V1Node>(`${path}/status`, { status });
    assert.equal(reported.status?.conditions?.find(({ type }) => type === "Ready")?.message, "Patched by a test");
    const { items } = await context.read<{ items: V1Node[] }>(`/api/v1/nodes?labelSelector=${name}%3Dupdated`);
    assert.equal(items.length, 1);
    await context.remove(`/api/v1/nodes?labelSelector=${name}`);
    await context.eventually("the node to be gone", () => isGone(context, path));
  },

  "NoExecuteTaintManager Single Pod [Serial] removing taint cancels eviction [Disruptive]": async (context) => {
    const node = context.nodes[0]?.metadata?.name as string;
    await startTolerant(context, "web", node, 10);
    context.atEnd(() => setTaint(context, node, false));
    await setTaint(context, node, true);
    await sleep(5000);
    assert.equal((await context.read<V1Pod>("pods/web")).metadata?.deletionTimestamp, undefined);
    await setTaint(context, node, false);
    await sleep(15_000);
    assert.equal((await context.read<V1Pod>("pods/web")).metadata?.deletionTimestamp, undefined);
  },

  "NoExecuteTaintManager Multiple Pods [Serial] evicts pods with minTolerationSeconds [Disruptive]": async (
    context,
  ) => {
    const node = context.nodes[0]?.metadata?.name as string;
    await startTolerant(context, "first", node, 5);
    await startTolerant(context, "second", node, 20);
    context.atEnd(() => setTaint(context, node, false));
    await setTaint(context, node, true);
    await context.eventually("the first pod to be evicted", () => isGone(context, "pods/first"));
    assert.equal((await context.read<V1Pod>("pods/second")).metadata?.deletionTimestamp, undefined);
    await context.eventually("the second pod to be evicted", () => isGone(context, "pods/second"));
  },
};
