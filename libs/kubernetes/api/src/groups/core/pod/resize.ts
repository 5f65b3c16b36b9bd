// The `pods/resize` subresource, which changes the CPU and memory of a pod, its containers and its init containers.
import { isMirrorPod } from "../../../object/node-pods.ts";
import type { Container, Pod, ResourceRequirements } from "../../../gen/core-v1.ts";
import type { SubresourceSpec } from "../../../strategies/strategy.ts";
import { jsonEqual } from "../../../object/json.ts";
import type { Problems } from "../../../validation/problems.ts";
import { computeQosClass, qosClassOf } from "./qos.ts";
import { emptyPodSpec, validatePod } from "./spec.ts";

const lists = ["containers", "initContainers"] as const;

export const resizeSubresource: SubresourceSpec<Pod> = {
  prepare: resized,
  validate: validateResize,
  validateTarget(pod, problems) {
    const at = problems.elsewhere("[]");
    if (isMirrorPod(pod)) at.forbidden("static pods cannot be resized");
    else if (pod.spec?.os?.name === "windows") at.forbidden("windows pods cannot be resized");
  },
};

function resized(pod: Pod, old: Pod): Pod {
  const spec = { ...(old.spec ?? emptyPodSpec) };
  // What may not change is taken over as well, for validation to reject it.
  if (pod.spec?.resources === undefined) delete spec.resources;
  else spec.resources = pod.spec.resources;
  for (const list of lists) {
    const [wanted, before] = [pod.spec?.[list] ?? [], spec[list] ?? []];
    if (wanted.length + before.length === 0) continue;
    spec[list] = wanted.map(({ name, resizePolicy, resources }, index): Container => {
      const { resizePolicy: _policy, ...kept } = before[index] ?? wanted[index] ?? { name };
      return { ...kept, name, resources, ...(resizePolicy === undefined ? {} : { resizePolicy }) };
    });
  }
  return { ...old, metadata: { ...old.metadata, managedFields: pod.metadata.managedFields }, spec };
}

function validateResize(pod: Pod, old: Pod, problems: Problems): void {
  validatePod(pod, problems);
  const at = problems.at("spec");
  if (computeQosClass(pod) !== qosClassOf(old))
    at.invalid(qosClassOf(old), "Pod QOS Class may not change as a result of resizing");
  validatePodLevelResize(pod.spec?.resources, old.spec?.resources, at);
  for (const list of lists) {
    const [now, before] = [pod.spec?.[list] ?? [], old.spec?.[list] ?? []];
    if (now.length !== before.length) return at.at(list).forbidden(`${list} may not be added or removed on resize`);
    for (const [index, container] of now.entries()) {
      const earlier = before[index] ?? container;
      const containerAt = at.at(list).index(index);
      if (container.name !== earlier.name)
        containerAt.at("name").forbidden(`${list} may not be renamed or reordered on resize`);
      else {
        validateNothingRemoved(
          container.resources ?? {},
          earlier.resources ?? {},
          "resource",
          containerAt.at("resources"),
        );
        if (!jsonEqual(fixedPart(container), fixedPart(earlier)))
          at.forbidden("only cpu and memory resources are mutable");
      }
    }
  }
}

function validatePodLevelResize(
  now: ResourceRequirements | undefined,
  before: ResourceRequirements | undefined,
  problems: Problems,
): void {
  if (now === undefined && before !== undefined)
    return problems.at("resources").forbidden("pod-level resources cannot be removed");
  validateNothingRemoved(now ?? {}, before ?? {}, "pod-level resource", problems.at("resources"));
  if (!jsonEqual(fixedPart({ resources: now }), fixedPart({ resources: before })))
    problems.forbidden("only cpu and memory resources are mutable at pod-level");
}

function validateNothingRemoved(
  now: ResourceRequirements,
  before: ResourceRequirements,
  noun: string,
  problems: Problems,
): void {
  for (const list of ["requests", "limits"] as const)
    if (Object.keys(before[list] ?? {}).some((name) => now[list]?.[name] === undefined))
      problems.at(list).forbidden(`${noun} ${list} cannot be removed`);
}

function fixedPart({
  resizePolicy,
  resources: { claims, limits, requests } = {},
}: Pick<Container, "resizePolicy" | "resources">): unknown {
  const resizable = { cpu: undefined, memory: undefined };
  return { resizePolicy, claims, limits: { ...limits, ...resizable }, requests: { ...requests, ...resizable } };
}
