// Storage object in use protection: a finalizer keeps a claim Terminating until no scheduled pod uses it, and a volume
// until its claim is gone.
import {
  idlePlan,
  keyOf,
  resources,
  trigger,
  type ControllerSpec,
  type ObjectKey,
  type ObjectLike,
  type ObjectView,
  type Plan,
  type Pod,
  type ResourceType,
} from "@keelson/api";
import { claimsOf, podsByClaim } from "../shared/claims.ts";
import { isTerminating } from "../shared/pods.ts";
import { updateOf } from "../shared/update.ts";

export const claimProtectionController: ControllerSpec = {
  name: "persistentvolumeclaim-protection",
  component: "pvc-protection-controller",
  indexes: [podsByClaim],
  triggers: [
    trigger(resources.persistentvolumeclaims, (change) => [change.key]),
    trigger(resources.pods, (change) => (change.kind === "added" ? [] : claimsOf(change.previous))),
  ],
  plan: planClaimProtection,
};

/** Reconciles one PersistentVolumeClaim. */
export function planClaimProtection(view: ObjectView, key: ObjectKey): Plan {
  const type = resources.persistentvolumeclaims;
  const claim = view.get(type, key);
  if (claim === undefined) return idlePlan();
  if (!isTerminating(claim)) return protect(type, claim, "kubernetes.io/pvc-protection");
  // Wait for the pod informer to show pods bound before the claim was deleted; later pods are rejected.
  const needsRevision = Number(claim.metadata.resourceVersion ?? 0);
  if (view.revision(resources.pods) < needsRevision) return { steps: [], why: "", needsRevision };
  const user = view.by(resources.pods, "claim", key).find((pod) => holds(pod, key));
  if (user !== undefined) return idlePlan(`is used by ${keyOf(user)}`);
  return allReleases(type, claim, "kubernetes.io/pvc-protection");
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
