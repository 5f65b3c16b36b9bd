// Upstream's warnings for pod fields that are valid but probably unintended. They also apply to workload templates.
import type { PodTemplateSpec } from "../../../gen/core-v1.ts";
import { isJsonObject } from "../../../object/json.ts";
import type { KubeObject } from "../../../object/kube-object.ts";

/** The paths at which objects embed a pod. */
const places: readonly (readonly string[])[] = [
  ["spec", "jobTemplate", "spec", "template"],
  ["spec", "template"],
];

/** Deprecated annotations, and the fields that replace them. */
const oldAnnotations: Readonly<Record<string, string>> = {
  "scheduler.alpha.kubernetes.io/critical-pod": 'non-functional in v1.16+; use the "priorityClassName" field instead',
  "seccomp.security.alpha.kubernetes.io/pod": 'non-functional in v1.27+; use the "seccompProfile" field instead',
};

const oldVolumes: Readonly<Record<string, string>> = {
  gitRepo: "deprecated in v1.11",
  flocker: "deprecated in v1.22, this feature will be completely removed in v1.26",
  glusterfs: "deprecated in v1.25, this feature will be completely removed in v1.26",
  quobyte: "deprecated in v1.22, this feature will be completely removed in v1.26",
  scaleIO: "deprecated in v1.16, this feature will be completely removed in v1.22",
  storageos: "deprecated in v1.22, this feature will be completely removed in v1.26",
  rbd: "deprecated in v1.28, this feature will be completely removed in v1.31",
};

export function podWarnings(object: KubeObject): readonly string[] {
  if (object.kind === "Pod") return warnings(object as PodTemplateSpec, "");
  for (const path of places) {
    const template = path.reduce<unknown>((at, name) => (isJsonObject(at) ? at[name] : undefined), object);
    if (isJsonObject(template)) return warnings(template as PodTemplateSpec, `${path.join(".")}.`);
  }
  return [];
}

function warnings(template: PodTemplateSpec, at: string): readonly string[] {
  const { metadata, spec } = template;
  return [
    ...Object.keys(metadata?.annotations ?? {}).flatMap((name) =>
      oldAnnotations[name] === undefined ? [] : `${at}metadata.annotations[${name}]: ${oldAnnotations[name]}`,
    ),
    ...(spec?.volumes ?? []).flatMap((volume, index) =>
      Object.keys(volume).flatMap((type) =>
        oldVolumes[type] === undefined ? [] : `${at}spec.volumes[${index}].${type}: ${oldVolumes[type]}`,
      ),
    ),
    ...[spec?.initContainers ?? [], spec?.containers ?? []].flatMap((containers, group) =>
      containers.flatMap((container, index) => {
        const path = `${at}spec.${group === 0 ? "initContainers" : "containers"}[${index}]`;
        const ports = (container.ports ?? []).map(
          ({ containerPort, protocol = "TCP", hostPort = 0, hostIP = "" }) =>
            `${containerPort} ${protocol} ${hostPort} ${hostIP}`,
        );
        const variables = (container.env ?? []).map(({ name }) => name);
        return [
          ...duplicatePairs(ports).map(
            ([first, second]) => `${path}.ports[${second}]: duplicate port definition with ${path}.ports[${first}]`,
          ),
          ...duplicatePairs(variables).map(
            ([, second]) =>
              `${path}.env[${second}]: hides previous definition of "${variables[second]}", which may be dropped when using apply`,
          ),
        ];
      }),
    ),
  ];
}

/** Index pairs of duplicates: the first occurrence and each later one. */
function duplicatePairs(texts: readonly string[]): readonly (readonly [first: number, later: number])[] {
  return texts.flatMap((text, index) => {
    const first = texts.indexOf(text);
    return first === index ? [] : [[first, index] as const];
  });
}
