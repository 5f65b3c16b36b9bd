// A StatefulSet's PersistentVolumeClaims. The retention policy is carried out through owner references: the garbage
// collector deletes a claim with the StatefulSet (`whenDeleted`), or with a pod that is scaled away (`whenScaled`).
import {
  type Action,
  isTerminating,
  keyOf,
  type ObjectView,
  type OwnerReferenceLike,
  type PersistentVolumeClaim,
  type Pod,
  resources,
  type StatefulSet,
  trigger,
  viewIndex,
} from "@keelson/api";
import { controllerReference, patchOwners } from "../shared/owners.ts";

const type = resources.persistentvolumeclaims;
const ordinalSuffix = /-(0|[1-9]\d*)$/;

/** Claims by their key without the ordinal, which is `NAMESPACE/TEMPLATE-SET`. */
export const claimsByPrefix = viewIndex(type, "statefulset-prefix", (claim) =>
  ordinalSuffix.test(keyOf(claim)) ? [keyOf(claim).replace(ordinalSuffix, "")] : [],
);

/** The StatefulSets whose templates produce the changed claim's name. */
export const claimTrigger = trigger(type, ({ key, object, previous }, view) => {
  if (!ordinalSuffix.test(key)) return [];
  const prefix = key.replace(ordinalSuffix, "");
  const sets = view.list(resources.statefulsets, (object ?? previous)?.metadata.namespace ?? "");
  return sets.filter((set) => prefixesOf(set).includes(prefix)).map(keyOf);
});

/** The claim that `template` produces for the pod of this name. */
export function claimOf(set: StatefulSet, template: PersistentVolumeClaim, pod: string): PersistentVolumeClaim {
  const owners = setOwnership(set);
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      ...template.metadata,
      name: `${template.metadata.name ?? ""}-${pod}`,
      namespace: set.metadata.namespace ?? "",
      labels: { ...template.metadata.labels, ...set.spec?.selector.matchLabels },
      ...(owners.length > 0 ? { ownerReferences: owners } : {}),
    },
    ...(template.spec === undefined ? {} : { spec: template.spec }),
  };
}

/** True while a claim of this ordinal is about to be deleted. A new pod must wait, or it would lose its volume. */
export function hasDoomedClaim(view: ObjectView, set: StatefulSet, ordinal: number): boolean {
  return prefixesOf(set).some((prefix) => {
    const claim = view.get(type, `${prefix}-${ordinal}`);
    if (claim === undefined) return false;
    return isTerminating(claim) || (claim.metadata.ownerReferences ?? []).some((one) => isPodOf(set, ordinal, one));
  });
}

/** Patches that bring the owner references of the set's claims in line with its current retention policy. */
export function retentionPatches(
  view: ObjectView,
  set: StatefulSet,
  pods: ReadonlyMap<number, Pod>,
): readonly Action[] {
  const claims = prefixesOf(set).flatMap((prefix) => view.by(type, "statefulset-prefix", prefix));
  // A set that was just deleted with --cascade=orphan must not own its claims again, or they would be deleted.
  const dependsOn = {
    type: resources.statefulsets,
    key: keyOf(set),
    uid: set.metadata.uid,
    isTerminating: isTerminating(set),
  };
  return claims.flatMap((claim) => {
    if (isTerminating(claim)) return [];
    const ordinal = Number(ordinalSuffix.exec(keyOf(claim))?.[1]);
    const present = claim.metadata.ownerReferences ?? [];
    const ours = present.filter((one) => one.uid === set.metadata.uid || isPodOf(set, ordinal, one));
    const others = present.filter((one) => !ours.includes(one));
    // A claim that another controller manages is never deleted on this set's account.
    const isForeign = others.some(({ controller }) => controller === true);
    const wanted = isForeign ? [] : wantedOwners(set, { ordinal, pod: pods.get(ordinal), ours });
    const isSame = wanted.length === ours.length && wanted.every(({ uid }) => ours.some((one) => one.uid === uid));
    return isSame ? [] : [{ ...patchOwners(type, claim, [...others, ...wanted]), dependsOn }];
  });
}

type Replica = {
  readonly ordinal: number;
  readonly pod: Pod | undefined;
  /** The claim's present references to the set and to the pod. */
  readonly ours: readonly OwnerReferenceLike[];
};

function wantedOwners(set: StatefulSet, { ordinal, pod, ours }: Replica): readonly OwnerReferenceLike[] {
  const { persistentVolumeClaimRetentionPolicy: policy, ordinals, replicas = 1 } = set.spec ?? {};
  // Without a pod, or once the set is being deleted, references are only removed, never added.
  if (pod === undefined || isTerminating(set))
    return ours.filter(({ kind }) => (kind === "Pod" ? policy?.whenScaled : policy?.whenDeleted) === "Delete");
  const first = ordinals?.start ?? 0;
  // The reference does not block: the claim is protected until the pod is gone, so each would wait for the other.
  if (policy?.whenScaled === "Delete" && (ordinal < first || ordinal >= first + replicas))
    return [{ ...controllerReference(resources.pods, pod), blockOwnerDeletion: false }];
  return setOwnership(set);
}

function setOwnership(set: StatefulSet): readonly OwnerReferenceLike[] {
  if (set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== "Delete") return [];
  return [controllerReference(resources.statefulsets, set)];
}

function isPodOf(set: StatefulSet, ordinal: number, { kind, name }: OwnerReferenceLike): boolean {
  return kind === "Pod" && name === `${set.metadata.name ?? ""}-${ordinal}`;
}

function prefixesOf({ metadata: { namespace = "", name = "" }, spec }: StatefulSet): readonly string[] {
  return (spec?.volumeClaimTemplates ?? []).map(({ metadata }) => `${namespace}/${metadata.name ?? ""}-${name}`);
}
