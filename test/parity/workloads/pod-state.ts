// What a user sees of a pod's status, without the parts that differ between any two runs.
import type { ContainerState, ContainerStatus, Pod } from "@keelson/api";

export function condition(pod: Pod, type: string): string | undefined {
  return pod.status?.conditions?.find((one) => one.type === type)?.status;
}

export function isReady(pod: Pod): boolean {
  return condition(pod, "Ready") === "True";
}

export function isFinished(pod: Pod): boolean {
  return pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";
}

/** The status of an init, regular or ephemeral container. */
export function statusOf(pod: Pod, name = "main"): ContainerStatus | undefined {
  return containerStatuses(pod).find((status) => status.name === name);
}

/** The phase, the conditions and the state of each container. */
export function podState(pod: Pod): object {
  const conditions = (pod.status?.conditions ?? []).map(({ type, status, reason }) => [
    type,
    // Kubernetes 1.37 added this reason. The recordings are of 1.34.
    words(status, reason === "PodSandboxNotReady" ? undefined : reason),
  ]);
  return {
    phase: words(pod.status?.phase, pod.status?.reason),
    conditions: Object.fromEntries(conditions),
    containers: Object.fromEntries(containerStatuses(pod).map((status) => [status.name, containerState(status)])),
  };
}

/** Such as `running, started, ready, 1 restarts, last terminated Error 3`. */
export function containerState({ state, lastState, started, ready, restartCount }: ContainerStatus): string {
  const last = stateText(lastState);
  return [
    stateText(state),
    started === true && "started",
    ready === true && "ready",
    (restartCount ?? 0) > 0 && `${restartCount} restarts`,
    last !== "" && `last ${last}`,
  ]
    .filter(Boolean)
    .join(", ");
}

export function stateText(state: ContainerState | undefined): string {
  if (state?.terminated !== undefined) return words("terminated", state.terminated.reason, state.terminated.exitCode);
  if (state?.waiting !== undefined) return words("waiting", state.waiting.reason);
  return state?.running === undefined ? "" : "running";
}

function containerStatuses({ status }: Pod): readonly ContainerStatus[] {
  return [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ];
}

function words(...parts: readonly (string | number | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== "").join(" ");
}
