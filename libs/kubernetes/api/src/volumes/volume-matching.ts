// Matches claims to PersistentVolumes. The binder uses it for immediate binding, and the scheduler uses it per node for
// WaitForFirstConsumer claims; both must reach the same result.
import type { PersistentVolume, PersistentVolumeClaim } from "../gen/core-v1.ts";
import { selectorMatches, selectorOf } from "../selectors/label-selector.ts";
import { compareQuantity, quantityOf } from "../values/quantity.ts";

const betaClassAnnotation = "volume.beta.kubernetes.io/storage-class";

/** Name of the class that a claim asks for; empty: volumes without a class; undefined: whatever is the default. */
export function classOfClaim({ metadata, spec }: PersistentVolumeClaim): string | undefined {
  return metadata.annotations?.[betaClassAnnotation] ?? spec?.storageClassName;
}

/** Empty for a volume without a class. */
export function classOfVolume({ metadata, spec }: PersistentVolume): string {
  return metadata.annotations?.[betaClassAnnotation] ?? spec?.storageClassName ?? "";
}

/** True if the volume is reserved for this claim: by name, and also by uid once it is bound. */
export function isClaimedBy({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const ref = spec?.claimRef;
  if (ref === undefined || ref.name !== metadata.name || ref.namespace !== metadata.namespace) return false;
  return (ref.uid ?? "") === "" || ref.uid === metadata.uid;
}

/** Why a volume that a claim names cannot serve it, in upstream's words; undefined when it can. */
export function unsuitability(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  if ((volume.metadata.deletionTimestamp ?? undefined) !== undefined)
    return `the volume is marked for deletion ${JSON.stringify(volume.metadata.name)}`;
  if (!isLargeEnough(volume, claim)) return "requested PV is too small";
  if (classOfVolume(volume) !== (classOfClaim(claim) ?? "")) return "storageClassName does not match";
  if (!hasAttributes(volume, claim)) return "volumeAttributesClassName does not match";
  if (!hasMode(volume, claim)) return "incompatible volumeMode";
  return allowsAccess(volume, claim) ? undefined : "incompatible accessMode";
}

export type VolumeSearch = {
  readonly volumes: readonly PersistentVolume[];
  /** Whether the volume can be used where the claim's pod is to run; default: anywhere. */
  readonly reaches?: ((volume: PersistentVolume) => boolean) | undefined;
  /** Considers only a volume already reserved for the claim, leaving other choices to the scheduler. */
  readonly onlyReserved?: boolean | undefined;
};

/** The volume reserved for the claim, else the suitable free one with the fewest access modes, and among those the smallest. */
export function findVolume(claim: PersistentVolumeClaim, search: VolumeSearch): PersistentVolume | undefined {
  const reaches = search.reaches ?? (() => true);
  const serves = search.volumes.filter(
    (volume) =>
      (volume.metadata.deletionTimestamp ?? undefined) === undefined &&
      isLargeEnough(volume, claim) &&
      hasAttributes(volume, claim) &&
      hasMode(volume, claim) &&
      allowsAccess(volume, claim),
  );
  const reserved = serves.find((volume) => isClaimedBy(volume, claim));
  if (reserved !== undefined) return reaches(reserved) ? reserved : undefined;
  if (search.onlyReserved === true) return undefined;
  const selector = claim.spec?.selector === undefined ? undefined : selectorOf(claim.spec.selector);
  return serves
    .filter(
      (volume) =>
        volume.spec?.claimRef === undefined &&
        volume.status?.phase === "Available" &&
        classOfVolume(volume) === (classOfClaim(claim) ?? "") &&
        (selector === undefined || selectorMatches(selector, volume.metadata.labels ?? {})) &&
        reaches(volume),
    )
    .toSorted(
      (a, b) =>
        modesOf(a) - modesOf(b) ||
        compareQuantity(sizeOf(a), sizeOf(b)) ||
        ((a.metadata.name ?? "") < (b.metadata.name ?? "") ? -1 : 1),
    )[0];
}

function modesOf({ spec }: PersistentVolume): number {
  return spec?.accessModes?.length ?? 0;
}

function hasAttributes({ spec }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (spec?.volumeAttributesClassName ?? "") === (claim.spec?.volumeAttributesClassName ?? "");
}

function sizeOf({ spec }: PersistentVolume): ReturnType<typeof quantityOf> {
  return quantityOf(spec?.capacity?.["storage"]);
}

function isLargeEnough(volume: PersistentVolume, { spec }: PersistentVolumeClaim): boolean {
  return compareQuantity(sizeOf(volume), quantityOf(spec?.resources?.requests?.["storage"])) >= 0;
}

function hasMode({ spec }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (spec?.volumeMode ?? "Filesystem") === (claim.spec?.volumeMode ?? "Filesystem");
}

function allowsAccess({ spec }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (claim.spec?.accessModes ?? []).every((mode) => spec?.accessModes?.includes(mode) === true);
}
