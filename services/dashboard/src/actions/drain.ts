// Drains a node as kubectl does: cordons it, and evicts its pods within their disruption budgets.
import { setTimeout as sleep } from "node:timers/promises";
import {
  controllerReference,
  fieldAt,
  isDrainable,
  type JsonObject,
  type KubeObject,
  listAt,
  textAt,
} from "@keelson/api";
import type { Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { drainTimeoutMs, retryMs } from "../limits.ts";
import { type Action, kubectl, objectPath, type Run } from "./action.ts";
import { cordon } from "./patches.ts";

export function drain(user: User, node: Target, isForced: boolean): Action {
  const cordoning = cordon(user, node, true);
  return {
    preview: async () => {
      const pods = await evictablePods(user, node);
      const evictions = pods.map((pod) => ({ verb: "evict", target: targetOfPod(pod), patch: [] }) as const);
      const flags = [
        "--ignore-daemonsets",
        ...(pods.some(hasLocalData) ? ["--delete-emptydir-data"] : []),
        ...(pods.some(isUnmanaged) ? ["--force"] : []),
      ];
      const { steps } = await cordoning.preview();
      return {
        command: kubectl("drain", node, ...flags),
        steps: [...steps, ...evictions],
        notes: [],
        conflicts: lossesOf(pods),
      };
    },
    change: async () => ({ kind: "drain", node: node.name }),
    perform: async (run) => {
      const [loss] = isForced ? [] : lossesOf(await evictablePods(user, node));
      if (loss !== undefined) throw new Error(`${loss}; nothing was changed`);
      await cordoning.perform(run);
      const deadlineMs = Date.now() + drainTimeoutMs;
      const pods = await evictablePods(user, node);
      return (await Promise.all(pods.map((pod) => evict(user, targetOfPod(pod), run, deadlineMs)))).flat();
    },
  };
}

async function evictablePods({ api }: User, node: Target): Promise<readonly JsonObject[]> {
  const pods = listAt(
    await api.get("/api/v1/pods", { fieldSelector: `spec.nodeName=${node.name}` }),
    "items",
  ) as JsonObject[];
  return pods.filter((pod) => isDrainable(pod as KubeObject));
}

function lossesOf(pods: readonly JsonObject[]): readonly string[] {
  return pods.flatMap((pod) => {
    const name = `pod/${textAt(pod, "metadata", "name")}`;
    return [
      ...(isUnmanaged(pod) ? [`${name} has no controller and will not come back`] : []),
      ...(hasLocalData(pod) ? [`${name} will lose the data of its emptyDir volumes`] : []),
    ];
  });
}

const isUnmanaged = (pod: JsonObject): boolean => controllerReference(pod) === undefined;

const hasLocalData = (pod: JsonObject): boolean =>
  listAt(pod, "spec", "volumes").some((volume) => fieldAt(volume, "emptyDir") !== undefined);

function targetOfPod(pod: JsonObject): Target {
  return { resource: "pods", namespace: textAt(pod, "metadata", "namespace"), name: textAt(pod, "metadata", "name") };
}

/** Resolves with the reason if the pod stays. */
async function evict(user: User, pod: Target, run: Run, deadlineMs: number): Promise<readonly string[]> {
  const eviction = {
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name: pod.name, namespace: pod.namespace },
  };
  for (;;) {
    const { code, body } = await user.api.send(
      "POST",
      `${await objectPath(user, pod)}/eviction`,
      eviction,
      run.headers(),
    );
    if (code < 300 || code === 404) return [];
    if (code !== 429 || Date.now() > deadlineMs) return [`pod/${pod.name} was not evicted: ${textAt(body, "message")}`];
    await sleep(2 * retryMs);
  }
}
