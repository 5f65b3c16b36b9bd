// Annotations that the binder, scheduler and provisioners set on claims and volumes. They have upstream's names,
// because external provisioners read them too.
import type { PersistentVolumeClaim } from "../gen/core-v1.ts";

export const volumeAnnotations = {
  /** On a claim: binding is complete, and the volume is not chosen again. */
  bindCompleted: "pv.kubernetes.io/bind-completed",
  /** On either: the binder chose the other side, not the user. */
  boundByController: "pv.kubernetes.io/bound-by-controller",
  /** On a volume: the provisioner that created it and must delete its data. */
  provisionedBy: "pv.kubernetes.io/provisioned-by",
  /** On a claim: the provisioner that should create its volume. */
  provisioner: "volume.kubernetes.io/storage-provisioner",
  betaProvisioner: "volume.beta.kubernetes.io/storage-provisioner",
  /** On a WaitForFirstConsumer claim: the node chosen for its first pod. */
  selectedNode: "volume.kubernetes.io/selected-node",
} as const;

/** True once the binder has finished with the claim. */
export function isFullyBound({ metadata, spec }: PersistentVolumeClaim): boolean {
  return (spec?.volumeName ?? "") !== "" && metadata.annotations?.[volumeAnnotations.bindCompleted] !== undefined;
}
