// Records on a local-path PersistentVolume that its directory exists. From then on no kubelet creates it, so a pod never
// starts on an empty directory where its data was. The record is in the API because it must outlive the node's disk.
import { localPath, resources, type PersistentVolume } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { Disk } from "@keelson/ports";
import { directoryRecordAttemptsMax } from "../limits.ts";
import { parentOf } from "./directories.ts";

export type DirectoryRecordWorld = { readonly client: ApiClient; readonly disk: Pick<Disk, "syncDirectory"> };

export function isDirectoryRecorded({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[localPath.createdAnnotation] === "true";
}

/** The directory `path` of the volume `name` must exist. Throws an AppError if the record should be tried again. */
export async function recordDirectory(
  { client, disk }: DirectoryRecordWorld,
  name: string,
  path: string,
): Promise<void> {
  // Otherwise a power cut could take the new directory and leave the record.
  for (const parent of [parentOf(path), parentOf(parentOf(path))]) await disk.syncDirectory(parent);
  for (let attempt = 1; ; attempt++) {
    let result = await client.get<PersistentVolume>(resources.persistentvolumes, name);
    if (result.ok && !isDirectoryRecorded(result.object)) {
      const { metadata } = result.object;
      const annotations = { ...metadata.annotations, [localPath.createdAnnotation]: "true" };
      result = await client.update(resources.persistentvolumes, {
        ...result.object,
        metadata: { ...metadata, annotations },
      });
    }
    if (result.ok) return;
    if (result.status.code !== 409 || attempt === directoryRecordAttemptsMax)
      throw new AppError("kubelet.node-refused", `cannot annotate PersistentVolume ${name}: ${result.status.message}`);
  }
}
