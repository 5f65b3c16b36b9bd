// Erases the logs of pods from the nodes on which they ran, and from the log stores. Each function returns the places that
// have not confirmed it.
import { AppError, messageOf } from "@keelson/base";
import type { ObjectRef } from "@keelson/history";
import type { PendingPlace } from "@keelson/history/erasure";
import { type ErasedLogs, eraseLogs } from "@keelson/logs";
import type { LogStore } from "@keelson/ports";
import { fetchResponse } from "../../egress/fetch-bytes.ts";
import { kubeletOf } from "../../egress/kubelet.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { KubeletsParts } from "../../usage/from-kubelets.ts";
import { kubeletsAtOnce, kubeletTimeoutMs, podsPerKubeletRequest } from "./limits.ts";

export type PodOnNode = { readonly ref: ObjectRef; readonly node: string };

type NodeParts = KubeletsParts & { readonly objects: ObjectStore };

const unfinished = "it has more lines than one request can erase";

export async function eraseNodeLogs(
  parts: NodeParts,
  pods: readonly PodOnNode[],
  isLate: () => boolean,
): Promise<readonly PendingPlace[]> {
  const nodes = Map.groupBy(pods, ({ node }) => node).entries();
  const pending: PendingPlace[] = [];
  const work = async (): Promise<void> => {
    for (const [node, own] of nodes) {
      const reason = await eraseOnNode(parts, { node, pods: own.map(({ ref }) => ref), isLate });
      if (reason !== undefined) pending.push({ place: `the logs on node ${node}`, reason, isStuck: true });
    }
  };
  await Promise.all(Array.from({ length: kubeletsAtOnce }, work));
  return pending;
}

/** Returns why the node may still have logs; undefined if it has none. */
async function eraseOnNode(
  { world, config, objects }: NodeParts,
  {
    node,
    pods,
    isLate,
  }: { readonly node: string; readonly pods: readonly ObjectRef[]; readonly isLate: () => boolean },
): Promise<string | undefined> {
  const kubelet = kubeletOf(objects, node);
  // The node has left the cluster, or is simulated without a kubelet.
  if (!kubelet.ok) return kubelet.status.code === 503 ? kubelet.status.message : undefined;
  for (let next = 0; next < pods.length; next += podsPerKubeletRequest) {
    if (isLate()) return unfinished;
    const names = pods.slice(next, next + podsPerKubeletRequest).map(({ namespace, name }) => `${namespace}/${name}`);
    const target = `/containerLogs?${names.map((name) => `pod=${encodeURIComponent(name)}`).join("&")}`;
    try {
      const fetch = { origin: kubelet.value, target, tls: config.kubeletTls, timeoutMs: kubeletTimeoutMs };
      const { status } = await fetchResponse(world, { ...fetch, method: "DELETE" });
      if (status === 404 || status === 405)
        return "its kubelet is upstream's or of an earlier release, and cannot erase logs";
      if (status !== 200) return `its kubelet answered with status ${status}`;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return `its kubelet does not answer: ${messageOf(error)}`;
    }
  }
  return undefined;
}

export async function eraseStoredLogs(
  stores: readonly LogStore[],
  logs: ErasedLogs,
  isLate: () => boolean,
): Promise<readonly PendingPlace[]> {
  const erase = async (store: LogStore): Promise<readonly PendingPlace[]> => {
    const pending = (reason: string): PendingPlace[] => [
      { place: `log store ${store.address}`, reason, isStuck: true },
    ];
    try {
      return (await eraseLogs(store, logs, isLate)) ? [] : pending(unfinished);
    } catch (error) {
      if (error instanceof AppError && error.code === "logs.unavailable") return pending("it does not answer");
      throw error;
    }
  };
  return (await Promise.all(stores.map(erase))).flat();
}
