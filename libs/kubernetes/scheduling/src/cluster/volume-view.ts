// The scheduler's view of claims, volumes and storage classes.
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  VolumeAttachment,
  ObjectKey,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from "@keelson/api";

export interface VolumeView {
  claim(key: ObjectKey): PersistentVolumeClaim | undefined;
  volume(name: string): PersistentVolume | undefined;
  storageClass(name: string): StorageClass | undefined;
  /** Volumes pre-bound to the claim, and available ones of its class that are not assumed for another claim. */
  candidates(claim: PersistentVolumeClaim): readonly PersistentVolume[];
  /** Undefined: attach limits and storage capacity are not checked. */
  readonly csi?: CsiView;
}

/** What CSI drivers and their sidecars report. */
export interface CsiView {
  node(name: string): CSINode | undefined;
  driver(name: string): CSIDriver | undefined;
  capacities(storageClass: string): readonly CSIStorageCapacity[];
  attachments(node: string): readonly VolumeAttachment[];
}

/** A cluster without storage. */
export const noVolumes: VolumeView = {
  claim: () => undefined,
  volume: () => undefined,
  storageClass: () => undefined,
  candidates: () => [],
};
