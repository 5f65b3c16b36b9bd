// Which volumes the runtime relabels for a pod on an SELinux host, as upstream decides it.
import type { Volume } from "@keelson/api";
import type { Mounts } from "./mounts.ts";

/** `owned` is set for a path of the host: true for a local PersistentVolume, false for a hostPath or an NFS export. */
export type LabelledPlace = { readonly path: string; readonly owned?: boolean };

/** Never a hostPath, whose files others use, nor a read-only volume, nor a CSI file system without labels, such as NFS. */
export async function needsRelabel(
  volume: Volume | undefined,
  place: LabelledPlace,
  mounts: Pick<Mounts, "table">,
): Promise<boolean> {
  if (volume === undefined || (volume.persistentVolumeClaim ?? volume.csi)?.readOnly === true) return false;
  if (place.owned !== undefined) return place.owned;
  const isCsi = (volume.csi ?? volume.persistentVolumeClaim ?? volume.ephemeral) !== undefined;
  return !isCsi || (await mounts.table()).findLast(({ target }) => target === place.path)?.hasLabels === true;
}
