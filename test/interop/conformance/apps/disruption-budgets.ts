// PodDisruptionBudgets: their status, and their effect on evictions.
import assert from "node:assert/strict";
import type { V1PodDisruptionBudget } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";
import { labels, pods } from "../framework/workloads.ts";

const budgets = "/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets";
const path = `${budgets}/budget`;

async function createBudget(context: TestContext, minAvailable: number | string): Promise<void> {
  const spec = { minAvailable, selector: { matchLabels: labels } };
  await context.create(budgets, { metadata: { name: "budget" }, spec });
}

async function startPods(context: TestContext, count: number): Promise<void> {
  const spec = { terminationGracePeriodSeconds: 1, containers: [agnhost(context, ["pause"])] };
  for (let i = 0; i < count; i++) await context.pod(spec, { name: `pod-${i}`, labels });
  await pods(context, count);
}

/** Waits until the controller has looked at the budget and allows so many disruptions. */
function allows(context: TestContext, disruptions: number): Promise<V1PodDisruptionBudget> {
  return context.eventually(`${disruptions} allowed disruptions`, async () => {
    const budget = await context.read<V1PodDisruptionBudget>(path);
    const isSeen = budget.status?.observedGeneration === budget.metadata?.generation;
    return isSeen && budget.status?.disruptionsAllowed === disruptions && budget;
  });
}

/** The status that the eviction was answered with. */
async function evict(context: TestContext, name: string): Promise<number> {
  return context
    .create(`pods/${name}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } })
    .then(
      () => 201,
      (error: unknown) => {
        if (error instanceof ApiError) return error.status;
        throw error;
      },
    );
}

export const tests: Tests = {
  "DisruptionController should create a PodDisruptionBudget": async (context) => {
    await createBudget(context, 1);
    await allows(context, 0);
    const updated = await replace<V1PodDisruptionBudget>(context, path, (old) => ({
      ...old,
      spec: { ...old.spec, minAvailable: 2 },
    }));
    assert.equal(updated.spec?.minAvailable, 2);
    await allows(context, 0);
    const patched = await context.patch<V1PodDisruptionBudget>(path, { spec: { minAvailable: "30%" } });
    assert.equal(patched.spec?.minAvailable, "30%");
    await allows(context, 0);
    await context.remove(path);
    await context.eventually("the budget to be gone", () => isGone(context, path));
  },

  "DisruptionController should observe PodDisruptionBudget status updated": async (context) => {
    await createBudget(context, 1);
    await startPods(context, 3);
    const { status } = await allows(context, 2);
    assert.equal(status?.currentHealthy, 3);
    assert.equal(status.desiredHealthy, 1);
  },

  "DisruptionController should update/patch PodDisruptionBudget status": async (context) => {
    await createBudget(context, 1);
    await startPods(context, 1);
    await allows(context, 0);
    const disruptedPods = { "pod-0": new Date().toISOString().replace(/\.\d+/, "") };
    const updated = await replace<V1PodDisruptionBudget>(context, `${path}/status`, (old) => ({
      ...old,
      status: { ...old.status, disruptedPods },
    }));
    assert.deepEqual(Object.keys(updated.status?.disruptedPods ?? {}), ["pod-0"]);
    const patched = await context.patch<V1PodDisruptionBudget>(`${path}/status`, { status: { disruptedPods: null } });
    assert.deepEqual(patched.status?.disruptedPods ?? {}, {});
  },

  "DisruptionController should block an eviction until the PDB is updated to allow it": async (context) => {
    await createBudget(context, 3);
    await startPods(context, 3);
    await allows(context, 0);
    assert.equal(await evict(context, "pod-0"), 429);
    await pods(context, 3);

    await context.patch(path, { spec: { minAvailable: 2 } });
    await allows(context, 1);
    assert.equal(await evict(context, "pod-0"), 201);
    await pods(context, 2);

    await allows(context, 0);
    assert.equal(await evict(context, "pod-1"), 429);
    await context.remove(path);
    await context.eventually("the budget to be gone", () => isGone(context, path));
    assert.equal(await evict(context, "pod-1"), 201);
    await pods(context, 1);
  },
};
