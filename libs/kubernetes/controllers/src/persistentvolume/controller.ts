// The PersistentVolume binder, with one key per claim (`namespace/name`) and per volume (`name`). Each side writes only
// what follows from the current state of both, so the next reconcile completes an interrupted binding.
import {
  classOfClaim,
  classOfVolume,
  isFullyBound,
  keyOf,
  resources,
  trigger,
  viewIndex,
  type ControllerSpec,
  type ObjectView,
  type PersistentVolume,
} from "@keelson/api";
import { podsByClaim } from "../shared/claims.ts";
import { planClaim } from "./claim.ts";
import { planVolume } from "./volume.ts";

/** Unbound claims by storage class; those without a class are under "". */
export const unboundClaims = viewIndex(resources.persistentvolumeclaims, "open", (claim) =>
  isFullyBound(claim) ? [] : [classOfClaim(claim) ?? ""],
);
/** Volumes by their claimRef. */
export const volumesByClaim = viewIndex(resources.persistentvolumes, "claim", (volume) => {
  const key = claimKeyOf(volume);
  return key === undefined ? [] : [key];
});
/** Volumes without a claimRef, by storage class. */
export const availableVolumes = viewIndex(resources.persistentvolumes, "free", (volume) =>
  volume.spec?.claimRef === undefined ? [classOfVolume(volume)] : [],
);

export const persistentVolumeBinder: ControllerSpec = {
  name: "persistentvolume-binder",
  component: "persistentvolume-controller",
  reads: [resources.pods],
  indexes: [unboundClaims, volumesByClaim, availableVolumes, podsByClaim],
  triggers: [
    trigger(resources.persistentvolumeclaims, (change, view) => [
      change.key,
      ...view.by(resources.persistentvolumes, "claim", change.key).map(keyOf),
      ...[change.previous, change.object].flatMap((claim) => claim?.spec?.volumeName || []),
    ]),
    trigger(resources.persistentvolumes, (change, view) => [
      change.key,
      ...[change.previous, change.object].flatMap((volume) => (volume === undefined ? [] : concerned(view, volume))),
    ]),
    trigger(resources.storageclasses, (change, view) =>
      ["", change.key].flatMap((name) => view.by(resources.persistentvolumeclaims, "open", name).map(keyOf)),
    ),
  ],
  plan: (view, key, context) => (key.includes("/") ? planClaim(view, key) : planVolume(view, key, context)),
};

/** The claim that the volume is bound to, or the claims that might match it. */
function concerned(view: ObjectView, volume: PersistentVolume): readonly string[] {
  const owner = claimKeyOf(volume);
  return owner === undefined
    ? view.by(resources.persistentvolumeclaims, "open", classOfVolume(volume)).map(keyOf)
    : [owner];
}

function claimKeyOf({ spec }: PersistentVolume): string | undefined {
  const ref = spec?.claimRef;
  return ref === undefined ? undefined : `${ref.namespace ?? ""}/${ref.name ?? ""}`;
}
