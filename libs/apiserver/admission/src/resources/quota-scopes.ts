// Decides whether an object is in the scopes of a ResourceQuota.
import {
  type KubeObject,
  type PersistentVolumeClaim,
  type Pod,
  qosClassOf,
  type ResourceQuota,
  type ScopedResourceSelectorRequirement,
} from "@keelson/api";
import type { Counted } from "./quota-usage.ts";

/** True when the object is in all scopes of the quota. Only pods and PersistentVolumeClaims are in any scope. */
export function isInScopes({ spec }: ResourceQuota, kind: Counted, object: KubeObject): boolean {
  const wanted: readonly ScopedResourceSelectorRequirement[] = [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
  if (wanted.length === 0) return true;
  if (kind.group !== "") return false;
  if (kind.resource === "pods") return wanted.every((scope) => isPodInScope(object as Pod, scope));
  const isClaim = kind.resource === "persistentvolumeclaims";
  return isClaim && wanted.every((scope) => isClaimInScope(object as PersistentVolumeClaim, scope));
}

/** A claim that is being modified is in the scopes of its old and its new attributes class. */
function isClaimInScope({ spec, status }: PersistentVolumeClaim, scope: ScopedResourceSelectorRequirement): boolean {
  if (scope.scopeName !== "VolumeAttributesClass") return false;
  const names = [
    spec?.volumeAttributesClassName ?? "",
    status?.currentVolumeAttributesClassName ?? "",
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName ?? "",
  ].filter((name) => name !== "");
  return (names.length === 0 ? [""] : names).some((name) => isClassSelected(name, scope));
}

/** `name` is empty for an object without a class. */
function isClassSelected(name: string, { operator, values = [] }: ScopedResourceSelectorRequirement): boolean {
  if (operator === "Exists") return name !== "";
  if (operator === "DoesNotExist") return name === "";
  return operator === "In" ? values.includes(name) : !values.includes(name);
}

function isPodInScope(pod: Pod, scope: ScopedResourceSelectorRequirement): boolean {
  switch (scope.scopeName) {
    case "Terminating":
      return (pod.spec?.activeDeadlineSeconds ?? -1) >= 0;
    case "NotTerminating":
      return (pod.spec?.activeDeadlineSeconds ?? -1) < 0;
    case "BestEffort":
      return qosClassOf(pod) === "BestEffort";
    case "NotBestEffort":
      return qosClassOf(pod) !== "BestEffort";
    case "PriorityClass":
      return isClassSelected(pod.spec?.priorityClassName ?? "", scope);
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
