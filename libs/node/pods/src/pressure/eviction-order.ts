// Ranks pods for node-pressure eviction: first by whether usage exceeds requests, then by priority, then by usage above
// requests. Critical pods are never evicted.
import { parseQuantity, quantityValue, type Pod } from "@keelson/api";
import { isStatic } from "../static-pod.ts";
import type { ContainerUsage } from "../stats/usage.ts";

/** Priority of `system-cluster-critical`; upstream's kubelet never evicts pods at or above it. */
export const criticalPriority = 2_000_000_000;

export type Resource = "memory" | "ephemeral-storage";

export function isEvictable(pod: Pod): boolean {
  return !isStatic(pod) && (pod.spec?.priority ?? 0) < criticalPriority;
}

/** Pods in eviction order. */
export function rankForEviction(
  pods: readonly Pod[],
  usage: readonly ContainerUsage[],
  resource: Resource,
): readonly Pod[] {
  const ranked = pods.filter(isEvictable).map((pod) => {
    const used = usage
      .filter((container) => container.pod.uid === pod.metadata?.uid)
      .reduce(
        (total, { workingSetBytes, writtenBytes }) => total + (resource === "memory" ? workingSetBytes : writtenBytes),
        0,
      );
    return { pod, beyond: used - requested(pod, resource), priority: pod.spec?.priority ?? 0 };
  });
  return ranked
    .sort((a, b) => Number(b.beyond > 0) - Number(a.beyond > 0) || a.priority - b.priority || b.beyond - a.beyond)
    .map(({ pod }) => pod);
}

/** Returns the pods in eviction order for lack of process IDs, which no pod can request. `pids` has their usage by UID. */
export function rankForPidEviction(pods: readonly Pod[], pids: ReadonlyMap<string, number>): readonly Pod[] {
  const priorityOf = (pod: Pod): number => pod.spec?.priority ?? 0;
  const usedBy = (pod: Pod): number => pids.get(pod.metadata?.uid ?? "") ?? 0;
  return pods.filter(isEvictable).sort((a, b) => priorityOf(a) - priorityOf(b) || usedBy(b) - usedBy(a));
}

export function requested(pod: Pod, resource: Resource): number {
  return (pod.spec?.containers ?? []).reduce((total, { resources }) => {
    const quantity = parseQuantity(String(resources?.requests?.[resource] ?? "0"));
    return total + (quantity === undefined ? 0 : quantityValue(quantity));
  }, 0);
}
