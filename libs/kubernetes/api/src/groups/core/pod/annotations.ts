// Validation of the annotations that configure a pod.
import { conform } from "../../../decode/conform.ts";
import { parseJson } from "../../../decode/json-parser.ts";
import type { Pod, PodSpec } from "../../../gen/core-v1.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateToleration } from "../../../validation/tolerations.ts";
import { validateAppArmorAnnotation, validateSeccompAnnotation } from "./security-profiles.ts";
import { allContainers, podAnnotations } from "./well-known.ts";

export type Annotations = Readonly<Record<string, string>> | undefined;

export function validatePodAnnotations(annotations: Annotations, spec: PodSpec, problems: Problems): void {
  let containers: ReadonlySet<string> | undefined;
  for (const [key, value] of Object.entries(annotations ?? {})) {
    if (key === podAnnotations.mirror && spec.nodeName === undefined)
      problems.key(key).invalid(value, "must set spec.nodeName if mirror pod annotation is set");
    else if (key === podAnnotations.deletionCost && !isDeletionCost(value))
      problems.key(key).invalid(value, "must be a 32bit integer");
    else if (key === podAnnotations.tolerations && value !== "") validateTolerationsAnnotation(value, problems);
    else if (key === podAnnotations.podSeccomp || key.startsWith(podAnnotations.seccompPrefix))
      validateSeccompAnnotation(value, problems.at(key));
    else if (key.startsWith(podAnnotations.appArmorPrefix)) {
      const name = key.slice(podAnnotations.appArmorPrefix.length);
      containers ??= new Set(allContainers(spec).map((container) => container.name));
      if (!containers.has(name)) problems.key(key).invalid(name, "container not found");
      validateAppArmorAnnotation(value, problems.key(key));
    }
  }
}

function isDeletionCost(text: string): boolean {
  return /^(0|-\d+|[1-9]\d*)$/.test(text) && Number(text) >= -(2 ** 31) && Number(text) < 2 ** 31;
}

function validateTolerationsAnnotation(text: string, problems: Problems): void {
  const parsed = parseJson(text);
  const spec = parsed.ok ? conform({ tolerations: parsed.value }, "core.v1.PodSpec") : parsed;
  if (!spec.ok) return problems.invalid(podAnnotations.tolerations, spec.message);
  problems.at(podAnnotations.tolerations).each((spec.value as PodSpec).tolerations, validateToleration);
}

/** The mirror and AppArmor annotations are immutable. */
export function validatePodAnnotationsUpdate(pod: Pod, old: Pod, problems: Problems): void {
  const [now = {}, before = {}] = [pod.metadata.annotations, old.metadata.annotations];
  for (const key of Object.keys({ ...before, ...now })) {
    if (now[key] === before[key]) continue;
    const change = before[key] === undefined ? "add" : "remove or update";
    const at = problems.at("metadata.annotations").key(key);
    if (key === podAnnotations.mirror) at.forbidden(`may not ${change} mirror pod annotation`);
    if (key.startsWith(podAnnotations.appArmorPrefix)) at.forbidden(`may not ${change} AppArmor annotations`);
  }
}
