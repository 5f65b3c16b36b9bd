// Upstream's warnings about pods and pod templates that are valid, but probably not what was meant.
import type { Container, ContainerPort, Pod, PodSpec, PodTemplateSpec } from "../../../gen/core-v1.ts";
import { warningsMax } from "../../../limits.ts";
import { isJsonObject, jsonEqual } from "../../../object/json.ts";
import type { KubeObject } from "../../../object/kube-object.ts";
import { ipWarnings } from "../../../validation/addresses.ts";
import { dnsLabelProblems } from "../../../validation/names.ts";
import {
  nodeLabelWarnings,
  nodeSelectorTermWarnings,
  nodeSelectorWarnings,
} from "../../../validation/node-label-warnings.ts";
import { fractionalByteWarnings } from "../../../validation/resources.ts";
import { podAffinityFields, preferred, required } from "./scheduling.ts";
import { emptyPodSpec } from "./spec.ts";
import { volumeWarnings } from "./volume-warnings.ts";
import { containerLists, podAnnotations } from "./well-known.ts";

type Warnings = Generator<string, void>;

const sysctlsAdvice = 'non-functional in v1.11+; use the "sysctls" field instead';
const seccompAdvice = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const appArmorAdvice = 'deprecated since v1.30; use the "appArmorProfile" field instead';
const noSelector = "a null labelSelector results in matching no pod";
const byteResources = ["memory", "ephemeral-storage"];

const deprecatedAnnotations = [
  ["scheduler.alpha.kubernetes.io/critical-pod", 'non-functional in v1.16+; use the "priorityClassName" field instead'],
  ["security.alpha.kubernetes.io/sysctls", sysctlsAdvice],
  ["security.alpha.kubernetes.io/unsafe-sysctls", sysctlsAdvice],
] as const;

/** The paths at which objects embed a pod. */
const templatePaths = [
  ["spec", "jobTemplate", "spec", "template"],
  ["spec", "template"],
];

/** The warnings about a Pod, or about the pod template of a workload. */
export function podWarnings(object: KubeObject): readonly string[] {
  if (object.kind === "Pod") return templateWarnings(object as Pod, "");
  for (const path of templatePaths) {
    const template = path.reduce<unknown>((at, name) => (isJsonObject(at) ? at[name] : undefined), object);
    if (isJsonObject(template)) return templateWarnings(template, `${path.join(".")}.`);
  }
  return [];
}

/** The warnings of a workload: about its name when it is created, and about its template whenever its spec changes. */
export function workloadWarnings(object: KubeObject, old: KubeObject | undefined): readonly string[] {
  if (old === undefined) return [...nameWarnings(object), ...podWarnings(object)];
  return jsonEqual(object["spec"], old["spec"]) ? [] : podWarnings(object);
}

export function nameWarnings({ kind, metadata }: KubeObject): string[] {
  const details = dnsLabelProblems(metadata.name ?? "");
  if (details.length === 0) return [];
  const use = kind === "Pod" ? "the Pod's hostname" : "Pod names and hostnames";
  return [
    `metadata.name: this is used in ${use}, which can result in surprising behavior; a DNS label is recommended: [${details.join(" ")}]`,
  ];
}

/** `prefix` is the path of the template with a final dot, or empty for a pod. */
export function templateWarnings(template: PodTemplateSpec, prefix: string): string[] {
  const warnings: string[] = [];
  for (const warning of allWarnings(template, prefix)) if (warnings.push(warning) === warningsMax) break;
  return warnings;
}

function* allWarnings({ metadata, spec = emptyPodSpec }: PodTemplateSpec, prefix: string): Warnings {
  const at = `${prefix}spec`;
  const containers = containerLists.flatMap((list) =>
    (spec[list] ?? []).map((container, index): [Container, string] => [container, `${at}.${list}[${index}]`]),
  );
  yield* schedulingWarnings(spec, at);
  for (const [key, advice] of annotationAdvice(spec, containers, prefix === ""))
    if (metadata?.annotations?.[key] !== undefined) yield `${prefix}metadata.annotations[${key}]: ${advice}`;
  yield* volumeWarnings(spec.volumes ?? [], `${at}.volumes`);
  yield* duplicateWarnings(spec.hostAliases, "ip", `${at}.hostAliases`);
  yield* duplicateWarnings(spec.imagePullSecrets, "name", `${at}.imagePullSecrets`);
  for (const [index, { name }] of (spec.imagePullSecrets ?? []).entries())
    if (name === undefined) yield `${at}.imagePullSecrets[${index}].name: invalid empty name ""`;
  for (const name of byteResources) yield* fractionalByteWarnings(spec.overhead, name, `${at}.overhead`);
  for (const [container, path] of containers) yield* containerWarnings(container, path);
  yield* portWarnings(containers);
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0)
    yield `${at}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`;
  for (const [index, address] of (spec.dnsConfig?.nameservers ?? []).entries())
    yield* ipWarnings(address, `${at}.dnsConfig.nameservers[${index}]`);
  for (const [index, { ip }] of (spec.hostAliases ?? []).entries())
    yield* ipWarnings(ip, `${at}.hostAliases[${index}].ip`);
}

function* schedulingWarnings(
  { affinity = {}, nodeSelector, topologySpreadConstraints = [] }: PodSpec,
  at: string,
): Warnings {
  yield* nodeSelectorWarnings(nodeSelector, `${at}.nodeSelector`);
  const nodesAt = `${at}.affinity.nodeAffinity`;
  for (const [index, term] of (affinity.nodeAffinity?.[required]?.nodeSelectorTerms ?? []).entries())
    yield* nodeSelectorTermWarnings(term, `${nodesAt}.${required}.nodeSelectorTerms[${index}]`);
  for (const [index, { preference }] of (affinity.nodeAffinity?.[preferred] ?? []).entries())
    yield* nodeSelectorTermWarnings(preference, `${nodesAt}.${preferred}[${index}].preference`);
  for (const [index, { labelSelector, topologyKey }] of topologySpreadConstraints.entries()) {
    const path = `${at}.topologySpreadConstraints[${index}]`;
    yield* nodeLabelWarnings(topologyKey, `${path}.topologyKey`);
    if (labelSelector === undefined) yield `${path}.labelSelector: ${noSelector}`;
  }
  for (const field of podAffinityFields) {
    for (const [index, { labelSelector }] of (affinity[field]?.[required] ?? []).entries())
      if (labelSelector === undefined)
        yield `${at}.affinity.${field}.${required}[${index}].labelSelector: ${noSelector}`;
    for (const [index, { podAffinityTerm }] of (affinity[field]?.[preferred] ?? []).entries())
      if (podAffinityTerm.labelSelector === undefined)
        yield `${at}.affinity.${field}.${preferred}[${index}].podAffinityTerm.labelSelector: ${noSelector}`;
  }
}

/** The deprecated annotations for which the pod has no replacing field. */
function* annotationAdvice(
  { securityContext: shared = {} }: PodSpec,
  containers: readonly (readonly [Container, string])[],
  isPod: boolean,
): Generator<readonly [key: string, advice: string], void> {
  yield* deprecatedAnnotations;
  if (shared.seccompProfile === undefined) yield [podAnnotations.podSeccomp, seccompAdvice];
  for (const [{ name, securityContext: own = {} }] of containers) {
    if (own.seccompProfile === undefined) yield [podAnnotations.seccompPrefix + name, seccompAdvice];
    // By now, the containers of a pod have the profile of their annotation, unless it is that of the pod.
    const isUnset = shared.appArmorProfile === undefined && own.appArmorProfile === undefined;
    if (isUnset || (isPod && own.appArmorProfile !== undefined))
      yield [podAnnotations.appArmorPrefix + name, appArmorAdvice];
  }
}

function* duplicateWarnings<Field extends string>(
  items: readonly { readonly [F in Field]?: string | undefined }[] | undefined,
  field: Field,
  path: string,
): Warnings {
  const seen = new Set<string>();
  for (const [index, item] of (items ?? []).entries()) {
    const value = item[field] ?? "";
    if (seen.has(value)) yield `${path}[${index}].${field}: duplicate ${field} ${JSON.stringify(value)}`;
    seen.add(value);
  }
}

function* containerWarnings({ env = [], resources = {} }: Container, path: string): Warnings {
  for (const name of byteResources)
    for (const list of ["limits", "requests"] as const)
      yield* fractionalByteWarnings(resources[list], name, `${path}.resources.${list}`);
  const seen = new Set<string>();
  for (const [index, { name, value = "" }] of env.entries()) {
    // `PATH=$(PATH):/opt` extends the earlier definition on purpose.
    if (seen.has(name) && (value === `$(${name})` || !value.includes(`$(${name})`)))
      yield `${path}.env[${index}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`;
    seen.add(name);
  }
}

function* portWarnings(containers: readonly (readonly [Container, string])[]): Warnings {
  const byNumber = new Map<string, (readonly [ContainerPort, string])[]>();
  const byName = new Map<string, string>();
  for (const [{ ports = [] }, containerPath] of containers)
    for (const [index, port] of ports.entries()) {
      const { containerPort, hostIP, hostPort, name, protocol = "TCP" } = port;
      const path = `${containerPath}.ports[${index}]`;
      if (hostIP !== undefined && hostPort === undefined)
        yield `${path}: hostIP set without hostPort: {Name:${name ?? ""} HostPort:0 ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
      const key = `${containerPort}/${protocol}`;
      const earlier = byNumber.get(key) ?? [];
      for (const [other, otherPath] of earlier) {
        const conflict = conflictOf(port, other);
        if (conflict !== undefined) yield `${path}: ${conflict} port definition with ${otherPath}`;
      }
      if (earlier.length < warningsMax) byNumber.set(key, [...earlier, [port, path]]);
      if (name === undefined) continue;
      const first = byName.get(name);
      if (first === undefined) byName.set(name, path);
      else
        yield `${path}: duplicate port name "${name}" with ${first}, services and probes that select ports by name will use ${first}`;
    }
}

function conflictOf(a: ContainerPort, b: ContainerPort): string | undefined {
  if (a.hostIP === b.hostIP && a.hostPort === b.hostPort) return "duplicate";
  if (a.hostPort === undefined || b.hostPort === undefined) return "overlapping";
  const isAmbiguous = a.hostPort === b.hostPort && (a.hostIP === undefined || b.hostIP === undefined);
  return isAmbiguous ? "dangerously ambiguous" : undefined;
}
