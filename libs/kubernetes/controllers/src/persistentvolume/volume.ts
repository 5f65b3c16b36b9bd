// Reconciles a volume: its phase follows from its claimRef. When the claim is gone the reclaim policy applies; a
// dynamically provisioned volume is deleted by its provisioner.
import {
  formatTime,
  idlePlan,
  resources,
  volumeAnnotations,
  type ObjectKey,
  type ObjectView,
  type PersistentVolume,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { updateOf } from "../shared/update.ts";

const type = resources.persistentvolumes;

/** Reconciles one PersistentVolume. */
export function planVolume(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const volume = view.get(type, key);
  if (volume === undefined) return idlePlan();
  const ref = volume.spec?.claimRef;
  if (ref === undefined) return enter(volume, "Available", context);
  if ((ref.uid ?? "") === "")
    return enter(volume, "Available", context, `is reserved for ${ref.namespace ?? ""}/${ref.name ?? ""}`);
  const claim = view.get(resources.persistentvolumeclaims, `${ref.namespace ?? ""}/${ref.name ?? ""}`);
  if (claim?.metadata.uid !== ref.uid) {
    // Never reclaim a volume whose claim is merely not in the cache yet.
    const needsRevision = Number(volume.metadata.resourceVersion ?? 0);
    if (view.revision(resources.persistentvolumeclaims) < needsRevision) return { steps: [], why: "", needsRevision };
    return planReleased(volume, context);
  }
  const taken = claim?.spec?.volumeName ?? "";
  if (taken === volume.metadata.name) return enter(volume, "Bound", context);
  if (taken === "") return idlePlan("its claim is about to be bound");
  const isProvisioned = volume.metadata.annotations?.[volumeAnnotations.provisionedBy] !== undefined;
  return isProvisioned && volume.spec?.persistentVolumeReclaimPolicy === "Delete"
    ? planReleased(volume, context)
    : release(volume);
}

/** The claim is bound to another volume: unbind this one, but keep a user's pre-binding by name. */
function release(volume: PersistentVolume): Plan {
  const { [volumeAnnotations.boundByController]: byController, ...annotations } = volume.metadata.annotations ?? {};
  const { claimRef, ...spec } = volume.spec ?? {};
  const { uid: _uid, resourceVersion: _version, ...named } = claimRef ?? {};
  const object =
    byController === undefined
      ? { ...volume, spec: { ...spec, claimRef: named } }
      : { ...volume, metadata: { ...volume.metadata, annotations }, spec };
  return { steps: [[updateOf(type, object)]], why: "its claim is bound to another volume" };
}

function planReleased(volume: PersistentVolume, context: PlanContext): Plan {
  const phase = volume.status?.phase;
  if (phase === "Failed") return idlePlan();
  if (phase !== "Released") return enter(volume, "Released", context, "its claim is gone");
  const policy = volume.spec?.persistentVolumeReclaimPolicy ?? "Retain";
  if (policy === "Retain") return idlePlan();
  if (policy === "Recycle")
    return fail(volume, context, {
      reason: "VolumeFailedRecycle",
      message: "No recycler plugin found for the volume!",
    });
  const hasProvisioner = volume.metadata.annotations?.[volumeAnnotations.provisionedBy] !== undefined;
  if (hasProvisioner || volume.spec?.csi !== undefined) return idlePlan();
  const name = JSON.stringify(volume.metadata.name);
  const message = `error getting deleter volume plugin for volume ${name}: no volume plugin matched`;
  return fail(volume, context, { reason: "VolumeFailedDelete", message });
}

function fail(volume: PersistentVolume, context: PlanContext, note: { reason: string; message: string }): Plan {
  const { status } = enter(volume, "Failed", context, note.message);
  const event = eventAbout(type, volume, { type: "Warning", ...note });
  return { steps: [], why: note.message, ...(status === undefined ? {} : { status: { ...status, event } }) };
}

function enter(volume: PersistentVolume, phase: string, { nowMs }: PlanContext, why = `is ${phase}`): Plan {
  if (volume.status?.phase === phase) return idlePlan();
  const status = {
    phase,
    lastPhaseTransitionTime: formatTime(nowMs),
    ...(phase === "Failed" ? { message: why } : {}),
  };
  return { steps: [], status: updateOf(type, { ...volume, status }, "status"), why };
}
