// PodDisruptionBudgets: their status, and their effect on evictions.
import assert from "node:assert/strict";
import type { V1PodDisruptionBudget } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";
import { labels, pods } from "../framework/workloads.ts";

const budgets = "/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets";
const path = `${budgets}/budget`;

async function createBudget(trial: Trial, minAvailable: number | string): Promise<void> {
  const spec = { minAvailable, selector: { matchLabels: labels } };
  await trial.create(budgets, { metadata: { name: "budget" }, spec });
}

async function startPods(trial: Trial, count: number): Promise<void> {
  const spec = { terminationGracePeriodSeconds: 1, containers: [agnhost(trial, ["pause"])] };
  for (let i = 0; i < count; i++) await trial.pod(spec, { name: `pod-${i}`, labels });
  await pods(trial, count);
}

/** Waits until the controller has looked at the budget and allows so many disruptions. */
function allows(trial: Trial, disruptions: number): Promise<V1PodDisruptionBudget> {
  return trial.eventually(`${disruptions} allowed disruptions`, async () => {
    const budget = await trial.read<V1PodDisruptionBudget>(path);
    const isSeen = budget.status?.observedGeneration === budget.metadata?.generation;
    return isSeen && budget.status?.disruptionsAllowed === disruptions && budget;
  });
}

/** The status that the eviction was answered with. */
async function evict(trial: Trial, name: string): Promise<number> {
  return trial.create(`pods/${name}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } }).then(
    () => 201,
    (error: unknown) => {
      if (error instanceof ApiError) return error.status;
      throw error;
    },
  );
}

export const tests: Tests = {
  "DisruptionController should create a PodDisruptionBudget": async (trial) => {
    await createBudget(trial, 1);
    await allows(trial, 0);
    const updated = await replace<V1PodDisruptionBudget>(trial, path, (old) => ({
      ...old,
      spec: { ...old.spec, minAvailable: 2 },
    }));
    assert.equal(updated.spec?.minAvailable, 2);
    await allows(trial, 0);
    const patched = await trial.patch<V1PodDisruptionBudget>(path, { spec: { minAvailable: "30%" } });
    assert.equal(patched.spec?.minAvailable, "30%");
    await allows(trial, 0);
    await trial.remove(path);
    await trial.eventually("the budget to be gone", () => isGone(trial, path));
  },

  "DisruptionController should observe PodDisruptionBudget status updated": async (trial) => {
    await createBudget(trial, 1);
    await startPods(trial, 3);
    const { status } = await allows(trial, 2);
    assert.equal(status?.currentHealthy, 3);
    assert.equal(status.desiredHealthy, 1);
  },

  "DisruptionController should update/patch PodDisruptionBudget status": async (trial) => {
    await createBudget(trial, 1);
    await startPods(trial, 1);
    await allows(trial, 0);
    const disruptedPods = { "pod-0": new Date().toISOString().replace(/\.\d+/, "") };
    const updated = await replace<V1PodDisruptionBudget>(trial, `${path}/status`, (old) => ({
      ...old,
      status: { ...old.status, disruptedPods },
    }));
    assert.deepEqual(Object.keys(updated.status?.disruptedPods ?? {}), ["pod-0"]);
    const patched = await trial.patch<V1PodDisruptionBudget>(`${path}/status`, { status: { disruptedPods: null } });
    assert.deepEqual(patched.status?.disruptedPods ?? {}, {});
  },

  "DisruptionController should block an eviction until the PDB is updated to allow it": async (trial) => {
    await createBudget(trial, 3);
    await startPods(trial, 3);
    await allows(trial, 0);
    assert.equal(await evict(trial, "pod-0"), 429);
    await pods(trial, 3);

    await trial.patch(path, { spec: { minAvailable: 2 } });
    await allows(trial, 1);
    assert.equal(await evict(trial, "pod-0"), 201);
    await pods(trial, 2);

    await allows(trial, 0);
    assert.equal(await evict(trial, "pod-1"), 429);
    await trial.remove(path);
    await trial.eventually("the budget to be gone", () => isGone(trial, path));
    assert.equal(await evict(trial, "pod-1"), 201);
    await pods(trial, 1);
  },
};
