// `--drain`: cordons a Node and evicts its pods through the Eviction API, which honours PodDisruptionBudgets.
import { setTimeout as sleep } from "node:timers/promises";
import { controllerOf, isDrainable, keyOf, type Node, type Pod, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { refused, retrying } from "../api/api-access.ts";
import { evictEveryMs } from "./limits.ts";

/** Written together with the cordon, so that a Node that an administrator has cordoned is never uncordoned. */
const cordonAnnotation = "keelson.dev/cordoned-by-rollout";
const namedPodsMax = 5;

/** If it fails, the Node is uncordoned again. Throws AppError `rollout.drain`, or that of the API. */
export async function drain(client: ApiClient, name: string, timeoutMs: number): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  try {
    await retrying(() => setCordon(client, name, true));
    for (;;) {
      const left = await retrying(() => evictPods(client, name));
      if (left.length === 0) return;
      if (performance.now() >= untilMs) throw cannotDrain(name, "pods are left after --timeout", left);
      await sleep(evictEveryMs);
    }
  } catch (error) {
    await uncordon(client, name);
    throw error;
  }
}

export function uncordon(client: ApiClient, name: string): Promise<void> {
  return retrying(() => setCordon(client, name, false));
}

async function setCordon(client: ApiClient, name: string, isCordoned: boolean): Promise<void> {
  const found = await client.get<Node>(resources.nodes, name);
  if (!found.ok && found.status.code === 404) return;
  if (!found.ok) throw refused(`Node ${name}`, found.status);
  const { metadata, spec } = found.object;
  if (isCordoned ? spec?.unschedulable === true : metadata.annotations?.[cordonAnnotation] === undefined) return;
  // With the precondition, a cordon that arrives late cannot follow the uncordon.
  const patch = {
    metadata: {
      resourceVersion: metadata.resourceVersion,
      annotations: { [cordonAnnotation]: isCordoned ? "true" : null },
    },
    spec: { unschedulable: isCordoned ? true : null },
  };
  const patched = await client.patch<Node>(resources.nodes, name, patch, { type: "merge" });
  if (!patched.ok && patched.status.code === 409)
    throw new AppError("machine.refused", `Node ${name} keeps changing`, { retryable: true });
  if (!patched.ok) throw refused(`to ${isCordoned ? "cordon" : "uncordon"} Node ${name}`, patched.status);
}

/** Returns the pods that are not gone yet, each with the reason. */
async function evictPods(client: ApiClient, node: string): Promise<readonly string[]> {
  const listed = await client.list<Pod>(resources.pods, {
    fieldSelector: `spec.nodeName=${node}`,
    withoutOwners: true,
  });
  if (!listed.ok) throw refused(`the pods of ${node}`, listed.status);
  const pods = listed.object.items.filter(hasToLeave);
  const unmanaged = pods.filter(
    (pod) => controllerOf(pod) === undefined && pod.metadata.deletionTimestamp === undefined,
  );
  if (unmanaged.length > 0)
    throw cannotDrain(node, "no controller would replace these pods, so move or delete them", unmanaged.map(keyOf));
  const left: string[] = [];
  for (const pod of pods) {
    const reason = pod.metadata.deletionTimestamp === undefined ? await evict(client, pod) : "terminating";
    left.push(`${keyOf(pod)} (${reason})`);
  }
  return left;
}

async function evict(client: ApiClient, pod: Pod): Promise<string> {
  const { name, namespace, uid } = pod.metadata;
  const eviction = {
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  };
  const evicted = await client.createSubresource(resources.pods, keyOf(pod), "eviction", eviction);
  return evicted.ok ? "terminating" : evicted.status.message;
}

function hasToLeave(pod: Pod): boolean {
  const hasEnded = pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";
  return !hasEnded && isDrainable(pod);
}

function cannotDrain(node: string, why: string, pods: readonly string[]): AppError {
  const more = pods.length > namedPodsMax ? ` and ${pods.length - namedPodsMax} more` : "";
  return new AppError(
    "rollout.drain",
    `cannot drain ${node}: ${why}: ${pods.slice(0, namedPodsMax).join(", ")}${more}`,
  );
}
