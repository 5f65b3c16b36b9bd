// The names by which the attach-detach controller, the kubelet and a driver's sidecars refer to a CSI volume.

/** A volume's identity. Several PersistentVolumes may name the same one. */
export type CsiVolumeId = { readonly driver: string; readonly volumeHandle: string };

/** The SHA-256 of a text's UTF-8 bytes, in lower-case hex. */
export type Sha256Hex = (text: string) => string;

const prefix = "kubernetes.io/csi/";

/** The name in a Node's `volumesAttached` and `volumesInUse`. */
export function csiVolumeName({ driver, volumeHandle }: CsiVolumeId): string {
  return `${prefix}${driver}^${volumeHandle}`;
}

/** Undefined if the name is not that of a CSI volume. */
export function parseCsiVolumeName(name: string): CsiVolumeId | undefined {
  const caret = name.indexOf("^");
  if (!name.startsWith(prefix) || caret < 0) return undefined;
  return { driver: name.slice(prefix.length, caret), volumeHandle: name.slice(caret + 1) };
}

/** The name of the VolumeAttachment of a volume to a node. */
export function volumeAttachmentName({ driver, volumeHandle }: CsiVolumeId, node: string, sha256: Sha256Hex): string {
  return `csi-${sha256(`${volumeHandle}${driver}${node}`)}`;
}
