// The data of a deleted local-path volume: whether its node keeps it, and the PersistentVolume that gets it back.
// Only a PersistentVolume of the former name leads to that data, so nothing that a namespace's editor writes can.
import type { Node, PersistentVolume } from "../gen/core-v1.ts";
import { localPath } from "./local-path.ts";

/** True if deleting the volume leaves its data on the node, for as long as the history and the disk allow. */
export function keepsDeletedData({ metadata, spec }: PersistentVolume): boolean {
  return (
    spec?.persistentVolumeReclaimPolicy === "Delete" && metadata.annotations?.[localPath.keepAnnotation] === "true"
  );
}

/** Whether the node still has the data of a deleted volume. A simulated node stores nothing, and so loses nothing. */
export function hasKeptData(deleted: PersistentVolume, node: Node | undefined): boolean {
  if (node === undefined || !keepsDeletedData(deleted)) return false;
  const annotations = node.metadata.annotations ?? {};
  if (annotations[localPath.directoryAnnotation] === undefined) return true;
  return (annotations[localPath.keptAnnotation] ?? "").split(",").includes(deleted.metadata.name ?? "");
}

/**
 * The volume to create for a restored claim, which must exist already: reserved by UID, it can bind to no other claim of
 * that name. Its directory is never created, so a pod does not start on an empty volume if the data has gone meanwhile.
 */
export function restoredVolume({ metadata, spec }: PersistentVolume, claimUid: string): PersistentVolume {
  const { name, labels } = metadata;
  const { [localPath.createAnnotation]: _create, ...annotations } = metadata.annotations ?? {};
  const { resourceVersion: _version, ...claimRef } = spec?.claimRef ?? {};
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    // The provisioner adds the node's finalizer.
    metadata: { name, labels, annotations },
    spec: {
      ...spec,
      claimRef: { ...claimRef, uid: claimUid },
      ...(spec?.hostPath !== undefined && { hostPath: { path: spec.hostPath.path, type: "Directory" } }),
    },
  };
}
