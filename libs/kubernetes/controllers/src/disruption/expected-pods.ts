// Computes a PodDisruptionBudget's expected pod count from the scale of its pods' controllers. Follows upstream's
// disruption controller.
import {
  resourceId,
  resources,
  scaledValue,
  type ObjectLike,
  type ObjectView,
  type OwnerReferenceLike,
  type Pod,
  type PodDisruptionBudget,
  type ResourceType,
} from "@keelson/api";
import type { LiveReads } from "../autoscaling/live-reads.ts";
import { readTarget, resourceOfKind } from "../autoscaling/target.ts";
import { controllerReferenceOf } from "../shared/owners.ts";

export type ExpectedPods =
  /** `unmanaged`: the selector also matches pods without a controller, which are not counted. */
  | { readonly expectedPods: number; readonly desiredHealthy: number; readonly unmanaged: boolean }
  /** Why the count cannot be determined. */
  | { readonly problem: string }
  /** The informer may not have seen a controller yet. */
  | { readonly needsRevision: number };

export function expectedPodsOf(
  view: ObjectView,
  { spec }: PodDisruptionBudget,
  { pods, reads }: { readonly pods: readonly Pod[]; readonly reads: LiveReads },
): ExpectedPods {
  const { minAvailable, maxUnavailable } = spec ?? {};
  if ((minAvailable ?? maxUnavailable) === undefined) return { expectedPods: 0, desiredHealthy: 0, unmanaged: false };
  if (typeof minAvailable === "number")
    return { expectedPods: pods.length, desiredHealthy: minAvailable, unmanaged: false };
  const scales = new Map<string, number>();
  const seenOwners = new Set<string>();
  for (const pod of pods) {
    const owner = controllerReferenceOf(pod);
    if (owner === undefined || seenOwners.has(owner.uid)) continue;
    seenOwners.add(owner.uid);
    const type = scaledTypes.find(({ kind }) => kind === owner.kind);
    if (type === undefined) {
      const replicas = readReplicas(reads, pod, owner);
      if (typeof replicas === "string") return { problem: replicas };
      scales.set(owner.uid, replicas);
      continue;
    }
    const scaled = scaledOwner(view, { type, owner, namespace: pod.metadata.namespace ?? "" });
    if (scaled !== undefined) {
      scales.set(scaled.metadata?.uid ?? "", scaled.spec?.replicas ?? 1);
      continue;
    }
    const revision = Number(pod.metadata.resourceVersion ?? 0);
    if (view.revision(type) < revision) return { needsRevision: revision };
    return { problem: noController(pod) };
  }
  const expectedPods = [...scales.values()].reduce((sum, replicas) => sum + replicas, 0);
  const missing = scaledValue(maxUnavailable ?? 0, expectedPods, "up") ?? 0;
  const desiredHealthy =
    minAvailable === undefined
      ? Math.max(0, expectedPods - missing)
      : (scaledValue(minAvailable, expectedPods, "up") ?? 0);
  return { expectedPods, desiredHealthy, unmanaged: pods.some((pod) => controllerReferenceOf(pod) === undefined) };
}

type Scaled = ObjectLike & { readonly spec?: { readonly replicas?: number | undefined } | undefined };

/** Kinds that have a replica count. */
const scaledTypes: readonly ResourceType<Scaled>[] = [
  resources.replicasets,
  resources.statefulsets,
  resources.replicationcontrollers,
];

type Owner = {
  readonly type: ResourceType<Scaled>;
  readonly owner: OwnerReferenceLike;
  readonly namespace: string;
};

/** The object that defines the replica count: for pods of a Deployment's ReplicaSet, the Deployment. */
function scaledOwner(view: ObjectView, { type, owner, namespace }: Owner): Scaled | undefined {
  const found = view.get(type, `${namespace}/${owner.name}`);
  if (found?.metadata?.uid !== owner.uid) return undefined;
  const parent = controllerReferenceOf(found);
  if (parent?.kind !== "Deployment") return found;
  return view.get(resources.deployments, `${namespace}/${parent.name}`) ?? found;
}

/** The replicas of any other controller, such as a custom resource, from its scale subresource; or why they are unknown. */
function readReplicas(reads: LiveReads, pod: Pod, owner: OwnerReferenceLike): number | string {
  const type = resourceOfKind(reads, owner);
  if (!type.ok) return type.problem;
  const target = readTarget(reads, pod.metadata.namespace ?? "", owner);
  if (target.ok)
    return target.value.scale.metadata?.uid === owner.uid ? target.value.scale.spec.replicas : noController(pod);
  return target.code === 404 ? `${resourceId(type.value)} does not implement the scale subresource` : target.problem;
}

function noController({ metadata }: Pod): string {
  return `found no controllers for pod "${metadata.name ?? ""}"`;
}
