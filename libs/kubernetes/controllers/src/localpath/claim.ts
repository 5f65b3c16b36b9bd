// Provisions and expands the volume of a claim with a local-path storage class.
import {
  type Action,
  classOfClaim,
  compareQuantity,
  type EventNote,
  idlePlan,
  isFullyBound,
  isTerminating,
  localPath,
  type Node,
  type ObjectKey,
  type ObjectView,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Plan,
  type PlanContext,
  quantityOf,
  resources,
  type StorageClass,
  volumeAnnotations,
} from "@keelson/api";
import { recheckMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { updateOf } from "../shared/update.ts";

const claims = resources.persistentvolumeclaims;
const volumes = resources.persistentvolumes;
/** Default for nodes that do not advertise a directory, i.e. simulated nodes, which store no data. */
const directoryDefault = "/var/lib/keelson/local-volumes";
/** NAME_MAX of Linux. */
const fileNameLengthMax = 255;

/** Reconciles one PersistentVolumeClaim. */
export function planLocalClaim(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const claim = view.get(claims, key);
  if (claim === undefined || isTerminating(claim)) return idlePlan();
  if (isFullyBound(claim)) return planExpansion(view, claim);
  const asked = claim.metadata.annotations?.[volumeAnnotations.provisioner] === localPath.provisioner;
  const storageClass = view.get(resources.storageclasses, classOfClaim(claim) ?? "");
  if (!asked || storageClass?.provisioner !== localPath.provisioner || (claim.spec?.volumeName ?? "") !== "")
    return idlePlan();
  if (view.get(volumes, nameFor(claim)) !== undefined) return idlePlan();
  const problem = unsupported(claim) ?? invalidParameter(storageClass);
  if (problem !== undefined) return refuse(claim, problem);
  const selected = claim.metadata.annotations?.[volumeAnnotations.selectedNode];
  if (selected === undefined && storageClass.volumeBindingMode === "WaitForFirstConsumer") return idlePlan();
  const node = selected === undefined ? leastLoadedNode(view) : view.get(resources.nodes, selected);
  if (node !== undefined) return create(claim, storageClass, node);
  if (selected === undefined)
    return { ...refuse(claim, "no node is ready to hold the volume"), wakeAtMs: context.nowMs + recheckMs };
  const needsRevision = Number(claim.metadata.resourceVersion ?? 0);
  if (view.revision(resources.nodes) < needsRevision) return { steps: [], why: "", needsRevision };
  return reschedule(claim, selected);
}

function unsupported({ spec }: PersistentVolumeClaim): string | undefined {
  if (spec?.volumeMode === "Block") return "volumeMode Block is not supported: local-path volumes are directories";
  if (spec?.selector !== undefined) return "claim.Spec.Selector is not supported";
  if ((spec?.volumeAttributesClassName ?? "") !== "") return "volumeAttributesClassName is not supported";
  return spec?.dataSource === undefined && spec?.dataSourceRef === undefined
    ? undefined
    : "data sources are not supported";
}

function invalidParameter({ parameters }: StorageClass): string | undefined {
  const value = parameters?.[localPath.keepParameter] ?? "false";
  return /^(?:true|false)$/i.test(value)
    ? undefined
    : `the parameter ${localPath.keepParameter} must be "true" or "false", not ${JSON.stringify(value)}`;
}

function unknownParameterEvents(claim: PersistentVolumeClaim, { metadata, parameters }: StorageClass): EventNote[] {
  const unknown = Object.keys(parameters ?? {}).filter((name) => name !== localPath.keepParameter);
  if (unknown.length === 0) return [];
  const message = `StorageClass ${JSON.stringify(metadata.name)} has parameters without an effect: ${unknown.join(", ")}`;
  return [eventAbout(claims, claim, { type: "Warning", reason: "UnknownParameters", message })];
}

/** The data of a generic ephemeral volume ends with its pod. */
function isKeptAfterDeletion({ metadata }: PersistentVolumeClaim, { parameters }: StorageClass): boolean {
  const isEphemeral = metadata.ownerReferences?.some(({ kind, controller }) => kind === "Pod" && controller === true);
  return parameters?.[localPath.keepParameter]?.toLowerCase() === "true" && isEphemeral !== true;
}

function refuse(claim: PersistentVolumeClaim, problem: string): Plan {
  const message = `failed to provision volume with StorageClass ${JSON.stringify(classOfClaim(claim) ?? "")}: ${problem}`;
  const event = eventAbout(claims, claim, { type: "Warning", reason: "ProvisioningFailed", message });
  return { steps: [], events: [event], why: message };
}

/** The selected node is gone: remove the annotation so that the scheduler chooses again. */
function reschedule(claim: PersistentVolumeClaim, node: string): Plan {
  const { [volumeAnnotations.selectedNode]: _gone, ...annotations } = claim.metadata.annotations ?? {};
  const object = { ...claim, metadata: { ...claim.metadata, annotations } };
  return { steps: [[updateOf(claims, object)]], why: `the selected node ${node} does not exist` };
}

/** For claims with Immediate binding: the ready node with the fewest volumes. */
function leastLoadedNode(view: ObjectView): Node | undefined {
  const held = (node: Node): number => view.by(volumes, "local", node.metadata.name ?? "").length;
  const isReady = ({ spec, status }: Node): boolean =>
    spec?.unschedulable !== true &&
    (status?.conditions ?? []).some((condition) => condition.type === "Ready" && condition.status === "True");
  return view
    .list(resources.nodes)
    .filter(isReady)
    .toSorted((a, b) => held(a) - held(b))[0];
}

/** The name is derived from the claim's UID, which makes provisioning idempotent. */
function nameFor({ metadata }: PersistentVolumeClaim): string {
  return `pvc-${metadata.uid ?? ""}`;
}

function create(claim: PersistentVolumeClaim, storageClass: StorageClass, node: Node): Plan {
  const { namespace = "", name = "", uid, resourceVersion } = claim.metadata;
  const volumeName = nameFor(claim);
  const directory = node.metadata.annotations?.[localPath.directoryAnnotation];
  const directoryName = `${volumeName}_${namespace}_${name}`.slice(0, fileNameLengthMax);
  const path = `${directory ?? directoryDefault}/${directoryName}`;
  const host = node.metadata.labels?.["kubernetes.io/hostname"] ?? node.metadata.name ?? "";
  const object: PersistentVolume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeName,
      labels: { [localPath.nodeLabel]: node.metadata.name ?? "" },
      annotations: {
        [volumeAnnotations.provisionedBy]: localPath.provisioner,
        [localPath.createAnnotation]: "true",
        ...(isKeptAfterDeletion(claim, storageClass) && { [localPath.keepAnnotation]: "true" }),
      },
      ...(directory === undefined ? {} : { finalizers: [localPath.finalizer] }),
    },
    spec: {
      accessModes: claim.spec?.accessModes ?? [],
      capacity: { storage: claim.spec?.resources?.requests?.["storage"] ?? "0" },
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid, resourceVersion },
      // Backup tools skip `hostPath` volumes.
      local: { path },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [host] }] },
          ],
        },
      },
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? "Delete",
      storageClassName: storageClass.metadata.name ?? "",
      volumeMode: "Filesystem",
    },
  };
  const creation: Action = {
    verb: "create",
    type: volumes,
    object,
    event: eventAbout(claims, claim, {
      reason: "ProvisioningSucceeded",
      message: `Successfully provisioned volume ${volumeName}`,
    }),
    failureEvent: eventAbout(claims, claim, {
      type: "Warning",
      reason: "ProvisioningFailed",
      message: `failed to provision volume with StorageClass ${JSON.stringify(storageClass.metadata.name)}: {error}`,
    }),
  };
  const events = unknownParameterEvents(claim, storageClass);
  return { steps: [[creation]], events, why: `provisions ${volumeName} on ${node.metadata.name ?? ""}` };
}

/** A directory has no size, so expansion only updates the capacity: first the volume's, then the claim's. */
function planExpansion(view: ObjectView, claim: PersistentVolumeClaim): Plan {
  const volume = view.get(volumes, claim.spec?.volumeName ?? "");
  if (volume?.metadata.annotations?.[volumeAnnotations.provisionedBy] !== localPath.provisioner) return idlePlan();
  const storage = claim.spec?.resources?.requests?.["storage"];
  const has = claim.status?.capacity?.["storage"];
  if (
    claim.status?.phase !== "Bound" ||
    storage === undefined ||
    compareQuantity(quantityOf(storage), quantityOf(has)) <= 0
  )
    return idlePlan();
  const steps: (readonly Action[])[] = [];
  if (compareQuantity(quantityOf(storage), quantityOf(volume.spec?.capacity?.["storage"])) > 0) {
    const capacity = { ...volume.spec?.capacity, storage };
    steps.push([updateOf(volumes, { ...volume, spec: { ...volume.spec, capacity } })]);
  }
  const status = { ...claim.status, capacity: { ...claim.status.capacity, storage } };
  const event = eventAbout(claims, claim, { reason: "VolumeResizeSuccessful", message: "Resize volume succeeded" });
  steps.push([{ ...updateOf(claims, { ...claim, status }, "status"), event }]);
  return { steps, why: `expands to ${storage}` };
}
