// Stands in for the provisioners that run outside the control plane, such as those of CSI drivers. It gives a new claim
// the volume that it asks for, in the zone of its pod's node. A copied claim that was waiting goes on waiting.
import {
  classOfClaim,
  type ControllerSpec,
  idlePlan,
  localPath,
  type ObjectView,
  type PersistentVolume,
  type PersistentVolumeClaim,
  resources,
  trigger,
  volumeAnnotations,
} from "@keelson/api";
import type { Snapshot } from "../cluster/snapshot.ts";

const { persistentvolumeclaims: claims, persistentvolumes: volumes } = resources;
const zoneLabel = "topology.kubernetes.io/zone";

export function externalProvisioners({ collections }: Snapshot): ControllerSpec {
  const copied = collections.get("persistentvolumeclaims")?.objects.values() ?? [];
  const waiting = new Set(
    [...copied]
      .filter(({ metadata }) => metadata.annotations?.[volumeAnnotations.provisioner])
      .map(({ metadata }) => metadata.uid),
  );
  return {
    name: "external-provisioners",
    component: "external-provisioners",
    reads: [volumes, resources.storageclasses, resources.nodes],
    triggers: [trigger(claims, (change) => [change.key])],
    plan: (view, key) => {
      const claim = view.get(claims, key);
      const object = claim && !waiting.has(claim.metadata.uid) ? volumeFor(view, claim) : undefined;
      if (object === undefined || view.get(volumes, object.metadata.name ?? "") !== undefined) return idlePlan();
      return { steps: [[{ verb: "create", type: volumes, object }]], why: "its claim waits for a provisioner" };
    },
  };
}

function volumeFor(view: ObjectView, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  const { namespace, name, uid = "", annotations } = claim.metadata;
  const storageClass = view.get(resources.storageclasses, classOfClaim(claim) ?? "");
  const driver = annotations?.[volumeAnnotations.provisioner] ?? localPath.provisioner;
  const isOurs = driver !== localPath.provisioner && driver !== "kubernetes.io/no-provisioner";
  if (!isOurs || storageClass === undefined || (claim.spec?.volumeName ?? "") !== "") return undefined;
  const node = view.get(resources.nodes, annotations?.[volumeAnnotations.selectedNode] ?? "");
  const zone = node?.metadata.labels?.[zoneLabel];
  const matchExpressions = [{ key: zoneLabel, operator: "In", values: [zone ?? ""] }];
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `pvc-${uid}`, annotations: { [volumeAnnotations.provisionedBy]: driver } },
    spec: {
      accessModes: claim.spec?.accessModes,
      capacity: { storage: claim.spec?.resources?.requests?.["storage"] ?? "0" },
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      hostPath: { path: `/${uid}` },
      ...(zone !== undefined && { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } }),
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
      storageClassName: storageClass.metadata.name,
      volumeAttributesClassName: claim.spec?.volumeAttributesClassName,
      volumeMode: claim.spec?.volumeMode,
    },
  };
}
