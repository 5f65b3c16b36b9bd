// Nodes as API objects, and taint-based eviction.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import { ready } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";

const taint = { key: "conformance.keelson.dev/evict", value: "evictTaintVal", effect: "NoExecute" } as const;

/** A pod that stays on the node for so long after it was tainted. */
async function startTolerant(trial: Trial, name: string, nodeName: string, tolerationSeconds: number): Promise<void> {
  const tolerations = [{ ...taint, operator: "Equal", tolerationSeconds }];
  const containers = [agnhost(trial, ["pause"])];
  await trial.pod({ nodeName, terminationGracePeriodSeconds: 0, tolerations, containers }, { name });
  await ready(trial, name);
}

async function setTaint(trial: Trial, node: string, isThere: boolean): Promise<void> {
  await replace<V1Node>(trial, `/api/v1/nodes/${node}`, (old) => {
    const others = (old.spec?.taints ?? []).filter(({ key }) => key !== taint.key);
    return { ...old, spec: { ...old.spec, taints: isThere ? [...others, taint] : others } };
  });
}

export const tests: Tests = {
  "Node Lifecycle should run through the lifecycle of a node": async (trial) => {
    const name = `${trial.namespace}-fake`;
    const path = `/api/v1/nodes/${name}`;
    const ready = { type: "Ready", status: "True", reason: "Test", message: "Set by a test" };
    const created = await trial.create<V1Node>("/api/v1/nodes", {
      metadata: { name, labels: { fake: "node" } },
      spec: { unschedulable: true },
      status: { capacity: { cpu: "1" }, conditions: [ready] },
    });
    trial.atEnd(() => trial.remove(path));
    assert.equal(created.metadata?.name, name);
    assert.equal((await trial.read<V1Node>(path)).metadata?.uid, created.metadata.uid);
    const patched = await trial.patch<V1Node>(path, { metadata: { labels: { [name]: "patched" } } });
    assert.equal(patched.metadata?.labels?.[name], "patched");
    const updated = await replace<V1Node>(trial, path, withLabels({ [name]: "updated" }));
    assert.equal(updated.metadata?.labels?.[name], "updated");
    const status = { conditions: [{ ...ready, message: "Patched by a test" }] };
    const reported = await trial.patch<V1Node>(`${path}/status`, { status });
    assert.equal(reported.status?.conditions?.find(({ type }) => type === "Ready")?.message, "Patched by a test");
    const { items } = await trial.read<{ items: V1Node[] }>(`/api/v1/nodes?labelSelector=${name}%3Dupdated`);
    assert.equal(items.length, 1);
    await trial.remove(`/api/v1/nodes?labelSelector=${name}`);
    await trial.eventually("the node to be gone", () => isGone(trial, path));
  },

  "NoExecuteTaintManager Single Pod [Serial] removing taint cancels eviction [Disruptive]": async (trial) => {
    const node = trial.nodes[0]?.metadata?.name as string;
    await startTolerant(trial, "web", node, 10);
    trial.atEnd(() => setTaint(trial, node, false));
    await setTaint(trial, node, true);
    await sleep(5000);
    assert.equal((await trial.read<V1Pod>("pods/web")).metadata?.deletionTimestamp, undefined);
    await setTaint(trial, node, false);
    await sleep(15_000);
    assert.equal((await trial.read<V1Pod>("pods/web")).metadata?.deletionTimestamp, undefined);
  },

  "NoExecuteTaintManager Multiple Pods [Serial] evicts pods with minTolerationSeconds [Disruptive]": async (trial) => {
    const node = trial.nodes[0]?.metadata?.name as string;
    await startTolerant(trial, "first", node, 5);
    await startTolerant(trial, "second", node, 20);
    trial.atEnd(() => setTaint(trial, node, false));
    await setTaint(trial, node, true);
    await trial.eventually("the first pod to be evicted", () => isGone(trial, "pods/first"));
    assert.equal((await trial.read<V1Pod>("pods/second")).metadata?.deletionTimestamp, undefined);
    await trial.eventually("the second pod to be evicted", () => isGone(trial, "pods/second"));
  },
};
