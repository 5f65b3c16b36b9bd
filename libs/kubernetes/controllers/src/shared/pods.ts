// Pod predicates and accessors shared by the controllers.
import { isTerminating, parseTime, type Pod, type PodCondition } from "@keelson/api";

/** Whether the pod counts towards replicas: it is neither finished nor terminating. */
export function isActive(pod: Pod): boolean {
  return !isFinished(pod) && !isTerminating(pod);
}

export function isFinished(pod: Pod): boolean {
  return pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";
}

export function podCondition(pod: Pod, type: string): PodCondition | undefined {
  return pod.status?.conditions?.find((condition) => condition.type === type);
}

export function isReady(pod: Pod): boolean {
  return podCondition(pod, "Ready")?.status === "True";
}

/** When the pod will have been ready for `minReadySeconds` (wall milliseconds); undefined while it is not ready. */
export function availableAtMs(pod: Pod, minReadySeconds: number): number | undefined {
  if (!isReady(pod)) return undefined;
  if (minReadySeconds === 0) return 0;
  const since = parseTime(podCondition(pod, "Ready")?.lastTransitionTime);
  return since === undefined ? undefined : since + minReadySeconds * 1000;
}

/** Terminating and not finished: its containers may still run. */
export function isStopping(pod: Pod): boolean {
  return isTerminating(pod) && !isFinished(pod);
}

export function createdMs(object: { readonly metadata: { readonly creationTimestamp?: string | undefined } }): number {
  return parseTime(object.metadata.creationTimestamp) ?? 0;
}
