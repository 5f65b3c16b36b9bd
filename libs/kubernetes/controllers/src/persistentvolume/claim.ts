// Reconciles a claim: binds it to a volume or requests provisioning, and updates its status.
import {
  type Action,
  classOfClaim,
  defaultClass,
  type EventNote,
  findVolume,
  idlePlan,
  isClaimedBy,
  isFullyBound,
  isTerminating,
  type ObjectKey,
  type ObjectView,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type PersistentVolumeClaimStatus,
  type Plan,
  resources,
  type StorageClass,
  unsuitability,
  volumeAnnotations,
} from "@keelson/api";
import { podsByClaim } from "../shared/claims.ts";
import { eventAbout } from "../shared/events.ts";
import { isFinished } from "../shared/pods.ts";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { updateOf } from "../shared/update.ts";

const type = resources.persistentvolumeclaims;
const builtIn = "kubernetes.io/";

/** Reconciles one PersistentVolumeClaim. */
export function planClaim(view: ObjectView, key: ObjectKey): Plan {
  const claim = view.get(type, key);
  if (claim === undefined) return idlePlan();
  if (claim.metadata.annotations?.[volumeAnnotations.bindCompleted] !== undefined) return planBound(view, claim);
  return isTerminating(claim) ? idlePlan("is being deleted: gets no volume") : planUnbound(view, claim);
}

/** The claim is already bound: it keeps that volume, or becomes Lost. */
function planBound(view: ObjectView, claim: PersistentVolumeClaim): Plan {
  const name = claim.spec?.volumeName ?? "";
  if (name === "")
    return lost(claim, "ClaimLost", "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
  const volume = view.get(resources.persistentvolumes, name);
  if (volume === undefined) {
    // The claim informer may be ahead of the volume informer.
    const needsRevision = Number(claim.metadata.resourceVersion ?? 0);
    if (view.revision(resources.persistentvolumes) < needsRevision) return { steps: [], why: "", needsRevision };
    return lost(claim, "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
  }
  if (volume.spec?.claimRef === undefined) return bind(claim, volume);
  if (!isClaimedBy(volume, claim))
    return lost(claim, "ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly");
  if ((volume.spec.claimRef.uid ?? "") === "") return bind(claim, volume);
  // Once the claim is Bound, the resizer owns its capacity.
  const { accessModes, capacity, volumeAttributesClassName: attributes } = volume.spec;
  const initial = { capacity, ...(attributes === undefined ? {} : { currentVolumeAttributesClassName: attributes }) };
  const status = report(claim, "Bound", {
    accessModes,
    ...(claim.status?.phase === "Bound" ? { capacity: claim.status.capacity } : initial),
  });
  return { steps: [], ...status, why: status.status === undefined ? "" : `is bound to ${name}` };
}

function lost(claim: PersistentVolumeClaim, reason: string, message: string): Plan {
  const { status } = report(claim, "Lost", {});
  if (status === undefined) return idlePlan();
  return {
    steps: [],
    status: { ...status, event: eventAbout(type, claim, { type: "Warning", reason, message }) },
    why: message,
  };
}

function planUnbound(view: ObjectView, claim: PersistentVolumeClaim): Plan {
  const wanted = claim.spec?.volumeName ?? "";
  if (wanted !== "") return planNamed(view, claim, wanted);
  const className = classOfClaim(claim);
  if (className === undefined) {
    const found = defaultClass("storage", view.list(resources.storageclasses));
    if (found !== undefined) {
      const spec = { ...claim.spec, storageClassName: found.metadata.name ?? "" };
      return {
        steps: [[updateOf(type, { ...claim, spec })]],
        why: `${spec.storageClassName} has become the default class`,
      };
    }
  }
  const storageClass = view.get(resources.storageclasses, className ?? "");
  const waits = storageClass?.volumeBindingMode === "WaitForFirstConsumer";
  const key = `${claim.metadata.namespace ?? ""}/${claim.metadata.name ?? ""}`;
  const volume = findVolume(claim, {
    volumes: [
      ...view.by(resources.persistentvolumes, "claim", key),
      ...view.by(resources.persistentvolumes, "free", className ?? ""),
    ],
    onlyReserved: waits,
  });
  if (volume !== undefined) return bind(claim, volume);
  if (waits && claim.metadata.annotations?.[volumeAnnotations.selectedNode] === undefined)
    return pending(claim, awaitedConsumer(view, key));
  if ((className ?? "") !== "") return provision(claim, className ?? "", storageClass);
  const message = "no persistent volumes available for this claim and no storage class is set";
  return pending(claim, { reason: "FailedBinding", message });
}

function awaitedConsumer(view: ObjectView, claim: ObjectKey): Note {
  const pods = view
    .by(resources.pods, podsByClaim.name, claim)
    .filter((pod) => !isFinished(pod) && pod.spec?.nodeName === undefined);
  if (pods.length === 0)
    return { reason: "WaitForFirstConsumer", message: "waiting for first consumer to be created before binding" };
  const names = pods.map(({ metadata }) => metadata.name).join(",");
  return {
    reason: "WaitForPodScheduled",
    message: `waiting for ${pods.length === 1 ? "pod" : "pods"} ${names} to be scheduled`,
  };
}

/** The user chose the volume. */
function planNamed(view: ObjectView, claim: PersistentVolumeClaim, name: string): Plan {
  const volume = view.get(resources.persistentvolumes, name);
  if (volume === undefined) return pending(claim);
  if (volume.spec?.claimRef === undefined) {
    const problem = unsuitability(volume, claim);
    if (problem === undefined) return bind(claim, volume);
    const message = `Cannot bind to requested volume ${JSON.stringify(name)}: ${problem}`;
    return pending(claim, { type: "Warning", reason: "VolumeMismatch", message });
  }
  if (isClaimedBy(volume, claim)) return bind(claim, volume);
  const message = `volume ${JSON.stringify(name)} already bound to a different claim.`;
  return pending(claim, { type: "Warning", reason: "FailedBinding", message });
}

function provision(claim: PersistentVolumeClaim, className: string, storageClass: StorageClass | undefined): Plan {
  const failed = (message: string): Plan => pending(claim, { type: "Warning", reason: "ProvisioningFailed", message });
  if (storageClass === undefined) return failed(`storageclass.storage.k8s.io ${JSON.stringify(className)} not found`);
  const { provisioner } = storageClass;
  if (provisioner.startsWith(builtIn)) return failed(`no volume plugin matched name: ${provisioner}`);
  const { annotations } = claim.metadata;
  if (annotations?.[volumeAnnotations.provisioner] === provisioner) {
    const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`;
    return pending(claim, { reason: "ExternalProvisioning", message });
  }
  const asked = {
    ...annotations,
    [volumeAnnotations.betaProvisioner]: provisioner,
    [volumeAnnotations.provisioner]: provisioner,
  };
  const object = { ...claim, metadata: { ...claim.metadata, annotations: asked } };
  return { steps: [[updateOf(type, object)]], why: `waits for ${provisioner} to provision a volume` };
}

/** Sets the volume's claimRef, then the claim's volumeName. The volume's resourceVersion decides between rivals. */
function bind(claim: PersistentVolumeClaim, volume: PersistentVolume): Plan {
  const volumeName = volume.metadata.name ?? "";
  const steps = [reservation(claim, volume), completion(claim, volumeName)];
  return { steps: steps.filter((step) => step.length > 0), why: `binds to ${volumeName}` };
}

function reservation(claim: PersistentVolumeClaim, volume: PersistentVolume): readonly Action[] {
  const ref = volume.spec?.claimRef;
  if ((ref?.uid ?? "") !== "") return [];
  const { namespace, name, uid, resourceVersion } = claim.metadata;
  const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid, resourceVersion };
  const metadata = ref === undefined ? chosen(volume.metadata) : volume.metadata;
  return [updateOf(resources.persistentvolumes, { ...volume, metadata, spec: { ...volume.spec, claimRef } })];
}

function completion(claim: PersistentVolumeClaim, volumeName: string): readonly Action[] {
  if (isFullyBound(claim)) return [];
  const metadata = (claim.spec?.volumeName ?? "") === "" ? chosen(claim.metadata) : claim.metadata;
  const annotations = { ...metadata.annotations, [volumeAnnotations.bindCompleted]: "yes" };
  return [updateOf(type, { ...claim, metadata: { ...metadata, annotations }, spec: { ...claim.spec, volumeName } })];
}

type Metadata = PersistentVolumeClaim["metadata"];

function chosen(metadata: Metadata): Metadata {
  return { ...metadata, annotations: { ...metadata.annotations, [volumeAnnotations.boundByController]: "yes" } };
}

type Note = Omit<EventNote, "subject" | "type"> & { readonly type?: EventNote["type"] };

function pending(claim: PersistentVolumeClaim, note?: Note): Plan {
  const events = note === undefined ? {} : { events: [eventAbout(type, claim, note)] };
  return { steps: [], ...report(claim, "Pending", {}), ...events, why: note?.message ?? "" };
}

/** Updates the phase and related fields. Other controllers own the conditions and the rest of the status. */
function report(
  claim: PersistentVolumeClaim,
  phase: string,
  { accessModes, capacity, ...more }: PersistentVolumeClaimStatus,
): ReturnType<typeof withStatus> {
  const { accessModes: _modes, capacity: _capacity, ...rest } = claim.status ?? {};
  const status = {
    ...rest,
    ...more,
    phase,
    ...(accessModes === undefined ? {} : { accessModes }),
    ...(capacity === undefined ? {} : { capacity }),
  };
  return withStatus(statusUpdate(type, claim, status));
}
