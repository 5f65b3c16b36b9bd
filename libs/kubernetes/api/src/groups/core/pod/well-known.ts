// The annotations of a pod that the API server interprets, and the walk over a pod's containers.
import type { Container, PodSpec } from "../../../gen/core-v1.ts";
import { mirrorAnnotation } from "../../../object/node-pods.ts";
import type { Problems } from "../../../validation/problems.ts";

export const podAnnotations = {
  mirror: mirrorAnnotation,
  deletionCost: "controller.kubernetes.io/pod-deletion-cost",
  tolerations: "scheduler.alpha.kubernetes.io/tolerations",
  podSeccomp: "seccomp.security.alpha.kubernetes.io/pod",
  /** These two are followed by the name of a container. */
  seccompPrefix: "container.seccomp.security.alpha.kubernetes.io/",
  appArmorPrefix: "container.apparmor.security.beta.kubernetes.io/",
} as const;

export const containerLists = ["initContainers", "containers", "ephemeralContainers"] as const;

export function isSidecar(initContainer: Container): boolean {
  return initContainer.restartPolicy === "Always";
}

/** The containers of all three lists. */
export function allContainers<C>(spec: {
  readonly [List in (typeof containerLists)[number]]?: readonly C[] | undefined;
}): C[] {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? []), ...(spec.ephemeralContainers ?? [])];
}

/** Descends from a pod's spec to each of its containers. */
export function eachContainer(
  spec: PodSpec,
  problems: Problems,
  validate: (container: Container, problems: Problems) => void,
): void {
  for (const list of containerLists)
    if (spec[list] !== undefined) problems.at(list).each<Container>(spec[list], validate);
}
