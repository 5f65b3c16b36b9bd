// Storage object in use protection: a finalizer keeps a claim Terminating until no scheduled pod uses it, and a volume
// until its claim is gone. A bound claim's condition `Unused` says since when no pod has used it.
import {
  type ControllerSpec,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectLike,
  type ObjectView,
  type PersistentVolumeClaim,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  type ResourceType,
  trigger,
} from "@keelson/api";
import { claimsOf, podsByClaim } from "../shared/claims.ts";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { updateOf } from "../shared/update.ts";

export const claimProtectionController: ControllerSpec = {
  name: "persistentvolumeclaim-protection",
  component: "pvc-protection-controller",
  indexes: [podsByClaim],
  triggers: [
    trigger(resources.persistentvolumeclaims, (change) => [change.key]),
    trigger(resources.pods, (change) => claimsOf(change.kind === "added" ? change.object : change.previous)),
  ],
  plan: planClaimProtection,
};

/** Reconciles one PersistentVolumeClaim. */
export function planClaimProtection(view: ObjectView, key: ObjectKey, context?: PlanContext): Plan {
  const type = resources.persistentvolumeclaims;
  const claim = view.get(type, key);
  if (claim === undefined) return idlePlan();
  if (!isTerminating(claim)) {
    const protection = protect(type, claim, "kubernetes.io/pvc-protection");
    return protection.steps.length > 0 || context === undefined ? protection : planUnused(view, claim, context.nowMs);
  }
  // Wait for the pod informer to show pods bound before the claim was deleted; later pods are rejected.
  const needsRevision = Number(claim.metadata.resourceVersion ?? 0);
  if (view.revision(resources.pods) < needsRevision) return { steps: [], why: "", needsRevision };
  const user = view.by(resources.pods, "claim", key).find((pod) => holds(pod, key));
  if (user !== undefined) return idlePlan(`is used by ${keyOf(user)}`);
  return allReleases(type, claim, "kubernetes.io/pvc-protection");
}

/** Waits until the claim is bound, so that its writes do not conflict with those of the volume binder. */
function planUnused(view: ObjectView, claim: PersistentVolumeClaim, nowMs: number): Plan {
  if (claim.status?.phase !== "Bound") return idlePlan();
  const pods = view.by(resources.pods, "claim", keyOf(claim));
  const isUnused = pods.every((pod) => pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed");
  const status = isUnused ? "True" : "False";
  const { conditions = [] } = claim.status;
  if (conditions.some((condition) => condition.type === "Unused" && condition.status === status)) return idlePlan();
  const unused = {
    type: "Unused",
    status,
    lastTransitionTime: formatTime(nowMs),
    reason: isUnused ? "NoPodsUsingPVC" : "PodUsingPVC",
    message: `${isUnused ? "No pods are" : "A pod is"} currently referencing this PVC`,
  };
  const next = { ...claim.status, conditions: [...conditions.filter(({ type }) => type !== "Unused"), unused] };
  const update = statusUpdate(resources.persistentvolumeclaims, claim, next);
  return { steps: [], ...withStatus(update), why: isUnused ? "is used by no pod" : "is used by a pod" };
}

/** A finished pod still holds its volumes; an unscheduled one never had any. */
function holds(pod: Pod, claim: ObjectKey): boolean {
  if ((pod.spec?.nodeName ?? "") === "") return false;
  const isNamed = (pod.spec?.volumes ?? []).some(
    ({ persistentVolumeClaim }) =>
      `${pod.metadata.namespace ?? ""}/${persistentVolumeClaim?.claimName ?? ""}` === claim,
  );
  // The pod's deletion may be waiting for its ephemeral claim, so stopped containers are enough to release it.
  return (
    isNamed ||
    !isTerminating(pod) ||
    (pod.status?.containerStatuses ?? []).some(({ state }) => state?.running !== undefined)
  );
}

export const volumeProtectionController: ControllerSpec = {
  name: "persistentvolume-protection",
  component: "pv-protection-controller",
  triggers: [trigger(resources.persistentvolumes, (change) => [change.key])],
  plan: planVolumeProtection,
};

/** Reconciles one PersistentVolume. */
export function planVolumeProtection(view: ObjectView, key: ObjectKey): Plan {
  const type = resources.persistentvolumes;
  const volume = view.get(type, key);
  if (volume === undefined) return idlePlan();
  if (!isTerminating(volume)) return protect(type, volume, "kubernetes.io/pv-protection");
  return volume.status?.phase === "Bound" ? idlePlan() : allReleases(type, volume, "kubernetes.io/pv-protection");
}

function protect(type: ResourceType, object: ObjectLike, finalizer: string): Plan {
  const finalizers = object.metadata?.finalizers ?? [];
  if (finalizers.includes(finalizer)) return idlePlan();
  return write(type, object, [...finalizers, finalizer], "is protected while in use");
}

function allReleases(type: ResourceType, object: ObjectLike, finalizer: string): Plan {
  const finalizers = object.metadata?.finalizers ?? [];
  if (!finalizers.includes(finalizer)) return idlePlan();
  return write(
    type,
    object,
    finalizers.filter((other) => other !== finalizer),
    "is being deleted and is not in use",
  );
}

function write(type: ResourceType, object: ObjectLike, finalizers: readonly string[], why: string): Plan {
  const next = { ...object, metadata: { ...object.metadata, finalizers } };
  return { steps: [[updateOf(type, next)]], why };
}
