// Computes one object's quota usage under every applicable resource name, and matches quota scopes.
import {
  type KubeObject,
  type PersistentVolumeClaim,
  classOfClaim,
  parseTime,
  type Pod,
  qosClassOf,
  quantityFromValue,
  quantityOf,
  type ResourceQuota,
  type ScopedResourceSelectorRequirement,
  type Service,
} from "@keelson/api";
import { type Amounts, podAmounts } from "./amounts.ts";

/** Which resource an object belongs to. */
export type Counted = { readonly group: string; readonly resource: string };

/** `count/deployments.apps`, `count/pods`. */
export function countName({ group, resource }: Counted): string {
  return `count/${resource}${group === "" ? "" : `.${group}`}`;
}

/** Kinds that quotas also count by their bare name. */
const bareNames: ReadonlySet<string> = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
]);

const one = quantityFromValue(1);

/** One object's usage by resource name. A finished pod counts only towards the object count. */
export function usageOf(kind: Counted, object: KubeObject, nowMs: number): Amounts {
  const usage = new Map([[countName(kind), one]]);
  if (kind.group !== "") return usage;
  if (bareNames.has(kind.resource)) usage.set(kind.resource, one);
  switch (kind.resource) {
    case "pods":
      if (!isFinished(object as Pod, nowMs)) addPod(usage, object as Pod);
      break;
    case "services":
      addService(usage, object as Service);
      break;
    case "persistentvolumeclaims":
      addClaim(usage, object as PersistentVolumeClaim);
      break;
    default:
  }
  return usage;
}

function isFinished({ metadata, status }: Pod, nowMs: number): boolean {
  if (status?.phase === "Succeeded" || status?.phase === "Failed") return true;
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  if (deletionTimestamp === undefined || deletionTimestamp === null || deletionGracePeriodSeconds === undefined)
    return false;
  // A pod on a lost node never reports a terminal phase, so stop counting it after its grace period.
  return nowMs > (parseTime(deletionTimestamp) ?? nowMs) + 1000 * (deletionGracePeriodSeconds ?? 0);
}

type Usage = Map<string, ReturnType<typeof quantityOf>>;

const limited: ReadonlySet<string> = new Set(["cpu", "memory", "ephemeral-storage"]);

function addPod(usage: Usage, pod: Pod): void {
  usage.set("pods", one);
  for (const [name, amount] of podAmounts(pod.spec, "requests")) {
    if (limited.has(name) || name.startsWith("hugepages-")) usage.set(name, amount);
    usage.set(`requests.${name}`, amount);
  }
  for (const [name, amount] of podAmounts(pod.spec, "limits"))
    if (limited.has(name)) usage.set(`limits.${name}`, amount);
}

function addService(usage: Usage, { spec }: Service): void {
  const ports = spec?.ports ?? [];
  const isLoadBalancer = spec?.type === "LoadBalancer";
  const withNodePort =
    spec?.type === "NodePort" || (isLoadBalancer && spec.allocateLoadBalancerNodePorts !== false)
      ? ports.length
      : isLoadBalancer
        ? ports.filter(({ nodePort = 0 }) => nodePort !== 0).length
        : 0;
  usage.set("services.nodeports", quantityFromValue(withNodePort));
  usage.set("services.loadbalancers", quantityFromValue(isLoadBalancer ? 1 : 0));
}

function addClaim(usage: Usage, claim: PersistentVolumeClaim): void {
  const storage = claim.spec?.resources?.requests?.["storage"];
  const className = classOfClaim(claim) ?? "";
  const names = className === "" ? [""] : ["", `${className}.storageclass.storage.k8s.io/`];
  for (const name of names) {
    if (name !== "") usage.set(`${name}persistentvolumeclaims`, one);
    if (storage !== undefined) usage.set(`${name}requests.storage`, quantityOf(storage));
  }
}

/** True when the object is in all scopes of the quota. Scopes are about pods only. */
export function isInScopes({ spec }: ResourceQuota, kind: Counted, object: KubeObject): boolean {
  const wanted: readonly ScopedResourceSelectorRequirement[] = [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
  if (wanted.length === 0) return true;
  const isPod = kind.group === "" && kind.resource === "pods";
  return isPod && wanted.every((scope) => isInScope(object as Pod, scope));
}

function isInScope(pod: Pod, { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement): boolean {
  switch (scopeName) {
    case "Terminating":
      return (pod.spec?.activeDeadlineSeconds ?? -1) >= 0;
    case "NotTerminating":
      return (pod.spec?.activeDeadlineSeconds ?? -1) < 0;
    case "BestEffort":
      return qosClassOf(pod) === "BestEffort";
    case "NotBestEffort":
      return qosClassOf(pod) !== "BestEffort";
    case "PriorityClass": {
      const name = pod.spec?.priorityClassName ?? "";
      if (operator === "Exists") return name !== "";
      if (operator === "DoesNotExist") return name === "";
      return operator === "In" ? values.includes(name) : !values.includes(name);
    }
    case "CrossNamespacePodAffinity":
      return hasCrossNamespaceAffinity(pod);
    default:
      return false;
  }
}

function hasCrossNamespaceAffinity({ spec }: Pod): boolean {
  const terms = [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity].flatMap((affinity) => [
    ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ]);
  return terms.some((term) => (term.namespaces ?? []).length > 0 || term.namespaceSelector !== undefined);
}
