// Evicts pods whose readiness keeps changing. The eviction of a ready pod takes exactly one disruption from the budget.
// The writers also act as the kubelet and the disruption controller. The pods have no node, so they are removed at once.
import { isTerminating, type JsonObject, numberAt, objectsAt, resources, textAt } from "@keelson/api";
import type { Reply, Writer } from "../writer.ts";
import { type Workload } from "./workload.ts";

const { pods, poddisruptionbudgets: budgets } = resources;
const labels = { workload: "evictions" };

export const evictions: Workload = {
  prepare: async (writer) => {
    await writer.ensure(resources.serviceaccounts, { metadata: { name: "evictions" } });
    const spec = { minAvailable: 1, selector: { matchLabels: labels }, unhealthyPodEvictionPolicy: "AlwaysAllow" };
    await writer.ensure(budgets, { metadata: { name: "evictions" }, spec });
  },
  step: async (writer) => {
    const { prng } = writer;
    const name = `evictions-${prng.below(2)}`;
    if (prng.chance(0.1)) return allowOneDisruption(writer);
    if (prng.chance(0.35)) return evictPod(writer, name);
    const reply = await reportReadiness(writer, name, prng.chance(0.7));
    if (reply.status !== 404) return reply;
    const spec = { serviceAccountName: "evictions", containers: [{ name: "main", image: "none.invalid/none" }] };
    return writer.create(pods, { metadata: { name, labels }, spec });
  },
  violationBy: ({ resource, name, before, object, request }, state) => {
    if (resource === budgets.resource) return disruptionsAllowed(object) < 0 ? "the budget is overdrawn" : undefined;
    // The eviction is the first change that marks or removes the pod. A terminating pod counts for no budget.
    const isEviction =
      before !== undefined && !isTerminating(before) && (object === undefined || isTerminating(object));
    if (resource !== pods.resource || !isEviction || readinessOf(before) !== "True") return undefined;
    const taken = state
      .changesOf(request)
      .filter((change) => change.resource === budgets.resource)
      .reduce((sum, change) => sum + disruptionsAllowed(change.before) - disruptionsAllowed(change.object), 0);
    return taken === 1 ? undefined : `${request} evicted the ready pod ${name} and took ${taken} from the budget`;
  },
};

function allowOneDisruption(writer: Writer): Promise<Reply> {
  const patch = { status: { observedGeneration: 1, disruptionsAllowed: 1, disruptedPods: null } };
  return writer.mergePatch(budgets, "evictions/status", { patch, isSet: (budget) => disruptionsAllowed(budget) === 1 });
}

function evictPod(writer: Writer, name: string): Promise<Reply> {
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
  return writer.send({ method: "POST", type: pods, suffix: `/${name}/eviction`, body, effect: { kind: "delete" } });
}

function reportReadiness(writer: Writer, name: string, isReady: boolean): Promise<Reply> {
  const status = isReady ? "True" : "False";
  const patch = { status: { phase: "Running", conditions: [{ type: "Ready", status }] } };
  return writer.mergePatch(pods, `${name}/status`, { patch, isSet: (pod) => readinessOf(pod) === status });
}

function readinessOf(pod: JsonObject | undefined): string {
  const ready = objectsAt(pod, "status", "conditions").find((condition) => textAt(condition, "type") === "Ready");
  return textAt(ready, "status");
}

function disruptionsAllowed(budget: JsonObject | undefined): number {
  return numberAt(budget, "status", "disruptionsAllowed") ?? 0;
}
