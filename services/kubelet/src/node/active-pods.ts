// Decides whether a pod still holds the exclusive CPUs, devices and resource claims that are recorded for it.
import type { Pod } from "@keelson/api";
import { activeContainers, isTerminalPhase, type RuntimePod } from "@keelson/pods";

export type ActivePodsWorld = {
  readonly cache: { readonly get: (uid: string) => RuntimePod };
  readonly pods: () => readonly Pod[];
  /** False until the pod informer has synced and the static pods have been read. */
  readonly knowsAllPods: () => boolean;
};

/** Whether the pod runs or may run again. After a reboot nothing runs, so a pod that is not known yet counts as active. */
export function isPodActive({ cache, pods, knowsAllPods }: ActivePodsWorld, uid: string): boolean {
  if (activeContainers(cache.get(uid)).length > 0) return true;
  const pod = pods().find(({ metadata }) => metadata.uid === uid);
  return pod === undefined ? !knowsAllPods() : !isTerminalPhase(pod.status?.phase);
}
