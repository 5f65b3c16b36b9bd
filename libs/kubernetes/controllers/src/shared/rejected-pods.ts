// Backoff for pods that kubelet admission rejected. An immediate replacement would be rejected too, so a workload that
// sets nodeName would otherwise create pods in a hot loop.
import type { Pod } from "@keelson/api";
import { backoffMs } from "@keelson/base";
import { createdMs } from "./pods.ts";

const firstPauseMs = 1_000;
const longestPauseMs = 300_000;
/** How long a rejected pod with a fixed name is kept before it is deleted and recreated. */
const rejectedPodKeptMs = 10_000;

/** The kubelet failed the pod with a reason of its own, such as OutOfcpu or SysctlForbidden, before it had a container. */
export function isRejected({ status }: Pod): boolean {
  if (status?.phase !== "Failed" || (status.reason ?? "") === "") return false;
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return containers.every(({ containerID = "" }) => containerID === "");
}

/**
 * When the next pod may be created: one second after a rejection, doubled for each further rejected pod that exists.
 */
export function rejectionBackoffEndMs(pods: readonly Pod[]): number | undefined {
  const refused = pods.filter(isRejected);
  if (refused.length === 0) return undefined;
  const pauseMs = backoffMs(refused.length, firstPauseMs, longestPauseMs);
  return refused.reduce((latest, pod) => Math.max(latest, createdMs(pod)), 0) + pauseMs;
}

/** When a finished pod may be replaced by one of the same name; undefined for immediately. */
export function replaceableAtMs(pod: Pod): number | undefined {
  return isRejected(pod) ? createdMs(pod) + rejectedPodKeptMs : undefined;
}
