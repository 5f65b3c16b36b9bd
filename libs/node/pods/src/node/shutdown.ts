// The plan of a graceful node shutdown: pods stop in groups, lowest priority first. Reasons and messages are upstream's.
import type { Pod } from "@keelson/api";
import type { Verdict } from "../memory.ts";
import { criticalPriority } from "../pressure/eviction-order.ts";

/** The time for the pods from this priority up to that of the next period. */
export type ShutdownPeriod = { readonly priority: number; readonly seconds: number };

export type ShutdownGroup = { readonly pods: readonly Pod[]; readonly seconds: number };

const rejected = "Pod was rejected as the node is shutting down.";

/** For a pod that arrives during the shutdown. */
export const shutdownRejection: Verdict = {
  reason: "NodeShutdown",
  message: `Pod was rejected: ${rejected}`,
  told: rejected,
};

/** For a pod that the shutdown stops, within `seconds` or its own grace period. */
export function shutdownVerdict(seconds: number): Verdict {
  const message = "Pod was terminated in response to imminent node shutdown.";
  return { reason: "Terminated", message, graceSeconds: seconds, isDisruption: true, isShutdown: true };
}

/** In order, without empty groups. A pod below every period's priority belongs to the lowest. */
export function shutdownGroups(pods: readonly Pod[], periods: readonly ShutdownPeriod[]): readonly ShutdownGroup[] {
  const ascending = periods.toSorted((a, b) => a.priority - b.priority);
  const periodOf = ({ spec }: Pod): ShutdownPeriod | undefined =>
    ascending.findLast(
      ({ priority }) => priority <= (spec?.priority ?? staticPriorities[spec?.priorityClassName ?? ""] ?? 0),
    ) ?? ascending[0];
  return ascending
    .map((period) => ({ pods: pods.filter((pod) => periodOf(pod) === period), seconds: period.seconds }))
    .filter((group) => group.pods.length > 0);
}

/** No admission plug-in resolves the priority class of a static pod. */
const staticPriorities: Readonly<Record<string, number>> = {
  "system-cluster-critical": criticalPriority,
  "system-node-critical": criticalPriority + 1_000,
};
