// Resolves a PersistentVolumeClaim to its volume. Error messages are upstream's.
import {
  resources,
  volumeAnnotations,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
} from "@keelson/api";
import { persistentVolumeSetup, type VolumeSetup } from "@keelson/pods";
import type { ApiClient } from "@keelson/control";

type Place = VolumeSetup & { readonly kind: "path" | "csi" | "nfs" };

export async function setupOfClaim(
  { client }: { readonly client: ApiClient },
  pod: Pod,
  {
    name,
    ephemeral,
    isInUse,
    readOnly,
  }: VolumeSetup & { readonly kind: "claim"; readonly isInUse: boolean; readonly readOnly: boolean },
): Promise<Place | string> {
  const namespace = pod.metadata?.namespace ?? "";
  const refuse = (why: string): string => `error processing PVC ${namespace}/${name}: ${why}`;
  const claim = await client.get<PersistentVolumeClaim>(resources.persistentvolumeclaims, `${namespace}/${name}`);
  if (!claim.ok) return refuse(`failed to fetch PVC from API server: ${claim.status.message}`);
  const { metadata, spec, status } = claim.object;
  const isOwned = metadata.ownerReferences?.some(
    ({ uid, controller }) => uid === pod.metadata?.uid && controller === true,
  );
  if (ephemeral && isOwned !== true)
    return refuse(
      `PVC ${namespace}/${name} was not created for pod ${namespace}/${pod.metadata?.name} (pod is not owner)`,
    );
  // The claim's protection finalizer keeps it for as long as a pod that uses it exists.
  if (metadata.deletionTimestamp !== undefined && !isInUse) return refuse("PVC is being deleted");
  const volumeName = spec?.volumeName ?? "";
  // The scheduler binds the pod once the annotation is set, which is just before the status says so.
  const isBinding =
    status?.phase === "Pending" && metadata.annotations?.[volumeAnnotations.bindCompleted] !== undefined;
  if ((status?.phase !== "Bound" && !isBinding) || volumeName === "") return refuse("PVC is not bound");
  const volume = await client.get<PersistentVolume>(resources.persistentvolumes, volumeName);
  if (!volume.ok) return refuse(`failed to fetch PV ${volumeName} from API server: ${volume.status.message}`);
  if (volume.object.spec?.claimRef?.uid !== metadata.uid) return refuse(`PV ${volumeName} is bound to another claim`);
  const place = persistentVolumeSetup(volume.object, readOnly);
  if (place.kind === "path" || place.kind === "csi" || place.kind === "nfs") return place;
  return place.kind === "refused" ? place.message : refuse("it cannot be served by this node");
}
