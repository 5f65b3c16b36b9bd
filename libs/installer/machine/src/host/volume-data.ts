// The data of a machine's local-path volumes. It outlives a reset at the paths that the PersistentVolumes name, so pods
// find it when the machine has joined again. Only the disk is consulted, because a reset must work without the API.
import { basename, join } from "node:path";
import type { MachineFiles } from "../files.ts";
import { entriesOf } from "./empty-folders.ts";

export function volumesFolder({ kubelet }: MachineFiles): string {
  return join(kubelet, "local-volumes");
}

/** Returns the folders in which the kubelet holds the data of volumes that were deleted. */
export function deletedVolumesFolders(files: MachineFiles): readonly string[] {
  return [".deleted", ".erasing"].map((name) => join(volumesFolder(files), name));
}

/** Returns a line for each volume on this machine, with its claim and its path. */
export function describeVolumes(files: MachineFiles): readonly string[] {
  return entriesOf(volumesFolder(files)).flatMap((path) => {
    const [, namespace, claim] = /^pvc-[^_]+_([^_]+)_(.+)$/.exec(basename(path)) ?? [];
    return claim === undefined ? [] : [`the volume of claim ${namespace}/${claim} in ${path}`];
  });
}
