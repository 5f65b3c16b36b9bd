// Validation of pod status updates (upstream's ValidatePodStatusUpdate). A delayed update must not revive a container
// that has terminated permanently.
import type { ContainerStatus, Pod } from "../../../gen/core-v1.ts";
import type { Problems } from "../../../validation/problems.ts";

export function validatePodStatusUpdate(pod: Pod, old: Pod, problems: Problems): void {
  const policy = old.spec?.restartPolicy ?? "Always";
  if (policy === "Always") return;
  const at = problems.at("status");
  // A container with its own restart policy may restart even if the pod's policy forbids it.
  const own = [...(old.spec?.initContainers ?? []), ...(old.spec?.containers ?? [])].filter(
    (container) => container.restartPolicy !== undefined,
  );
  const free = new Set(own.map(({ name }) => name));
  const lasting = (status: ContainerStatus): boolean =>
    !free.has(status.name) && isPermanentlyTerminated(status, policy);
  validateStaysTerminated(
    pod.status?.containerStatuses,
    old.status?.containerStatuses?.filter(lasting),
    at.at("containerStatuses"),
  );
  validateStaysTerminated(
    pod.status?.initContainerStatuses,
    old.status?.initContainerStatuses?.filter(lasting),
    at.at("initContainerStatuses"),
  );
}

function isPermanentlyTerminated({ state }: ContainerStatus, policy: string): boolean {
  if (state?.terminated === undefined) return false;
  return policy === "Never" || state.terminated.exitCode === 0;
}

function validateStaysTerminated(
  statuses: readonly ContainerStatus[] = [],
  ended: readonly ContainerStatus[] = [],
  problems: Problems,
): void {
  const names = new Set(ended.map(({ name }) => name));
  for (const [index, { name, state }] of statuses.entries())
    if (names.has(name) && state?.terminated === undefined)
      problems.index(index).at("state").forbidden("may not be transitioned to non-terminated state");
}
