// Validation of `pods/resize`: which resource changes are allowed for a running pod.
import type { Container, Pod } from "../../../gen/core-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import { qosClassOf } from "./qos.ts";
import { compareQuantity, quantityOf } from "../../../values/quantity.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validatePod } from "./spec.ts";

const resizable: ReadonlySet<string> = new Set(["cpu", "memory"]);
const mirrorAnnotation = "kubernetes.io/config.mirror";

/** The resize subresource changes only container resources and resize policies. */
export function resized(pod: Pod, old: Pod): Pod {
  const wanted = new Map(pod.spec?.containers.map((container) => [container.name, container]));
  const containers = (old.spec?.containers ?? []).map((container) => {
    const { resizePolicy, resources } = wanted.get(container.name) ?? container;
    return { ...container, resources, ...(resizePolicy === undefined ? {} : { resizePolicy }) };
  });
  return {
    ...old,
    metadata: { ...old.metadata, managedFields: pod.metadata?.managedFields },
    spec: { ...old.spec, containers },
  };
}

export function validateResizable(pod: Pod, problems: Problems): void {
  if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined) problems.forbidden("static pods cannot be resized");
}

export function validatePodResize(pod: Pod, old: Pod, problems: Problems): void {
  validatePod(pod, problems);
  const spec = problems.at("spec");
  if (qosClassOf(pod) !== qosClassOf(old))
    spec.invalid(qosClassOf(pod), "Pod QOS Class may not change as a result of resizing");
  for (const [index, container] of (pod.spec?.containers ?? []).entries()) {
    const before = old.spec?.containers[index];
    if (before !== undefined) validateContainer(container, before, spec.at("containers").index(index));
  }
}

function validateContainer(container: Container, old: Container, problems: Problems): void {
  const at = problems.at("resources");
  for (const list of ["limits", "requests"] as const) {
    const [now, before] = [container.resources?.[list] ?? {}, old.resources?.[list] ?? {}];
    for (const name of new Set([...Object.keys(now), ...Object.keys(before)])) {
      if (compareQuantity(quantityOf(now[name]), quantityOf(before[name])) === 0) continue;
      if (!resizable.has(name)) at.at(list).key(name).forbidden("only cpu and memory resources are mutable");
      else if (now[name] === undefined) at.at(list).key(name).forbidden(`resource ${list} cannot be removed`);
    }
  }
  if (!jsonEqual(container.resources?.claims, old.resources?.claims))
    at.at("claims").forbidden("only cpu and memory resources are mutable");
}
