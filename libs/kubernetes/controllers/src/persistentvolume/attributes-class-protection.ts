// A finalizer keeps a VolumeAttributesClass Terminating until no claim or volume refers to it.
import {
  type ControllerSpec,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectView,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Plan,
  resources,
  trigger,
  viewIndex,
} from "@keelson/api";
import { updateOf } from "../shared/update.ts";

const finalizer = "kubernetes.io/vac-protection";
const { persistentvolumeclaims: claims, persistentvolumes: volumes, volumeattributesclasses: classes } = resources;

/** A claim that is being modified refers to its old and its new class. */
function classesOfClaim({ spec, status }: PersistentVolumeClaim): readonly ObjectKey[] {
  const target = status?.modifyVolumeStatus?.targetVolumeAttributesClassName;
  const names = new Set([spec?.volumeAttributesClassName, status?.currentVolumeAttributesClassName, target]);
  return [...names].flatMap((name) => name || []);
}

function classesOfVolume({ spec }: PersistentVolume): readonly ObjectKey[] {
  return [spec?.volumeAttributesClassName].flatMap((name) => name || []);
}

export const attributesClassProtectionController: ControllerSpec = {
  name: "volumeattributesclass-protection",
  component: "volumeattributesclass-protection-controller",
  indexes: [
    viewIndex(claims, "attributesClass", classesOfClaim),
    viewIndex(volumes, "attributesClass", classesOfVolume),
  ],
  triggers: [
    trigger(classes, (change) => [change.key]),
    trigger(claims, (change) => (change.kind === "added" ? [] : classesOfClaim(change.previous))),
    trigger(volumes, (change) => (change.kind === "added" ? [] : classesOfVolume(change.previous))),
  ],
  plan: planAttributesClassProtection,
};

/** Reconciles one VolumeAttributesClass. */
export function planAttributesClassProtection(view: ObjectView, key: ObjectKey): Plan {
  const found = view.get(classes, key);
  if (found === undefined) return idlePlan();
  const { finalizers = [] } = found.metadata;
  const withFinalizers = (names: readonly string[], why: string): Plan => ({
    steps: [[updateOf(classes, { ...found, metadata: { ...found.metadata, finalizers: names } })]],
    why,
  });
  if (!finalizers.includes(finalizer))
    return isTerminating(found) ? idlePlan() : withFinalizers([...finalizers, finalizer], "is protected while in use");
  if (!isTerminating(found)) return idlePlan();
  // The informers must show what referred to the class when it was deleted.
  const needsRevision = Number(found.metadata.resourceVersion ?? 0);
  if (Math.min(view.revision(claims), view.revision(volumes)) < needsRevision)
    return { steps: [], why: "", needsRevision };
  const [user] = [...view.by(claims, "attributesClass", key), ...view.by(volumes, "attributesClass", key)];
  if (user !== undefined) return idlePlan(`is used by ${keyOf(user)}`);
  const others = finalizers.filter((name) => name !== finalizer);
  return withFinalizers(others, "is being deleted and is not in use");
}
