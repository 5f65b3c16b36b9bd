// The kubelet's records of what running pods use: volumes, devices, claims and ID ranges.
import { utf8 } from "@keelson/base";
import type { FileTree } from "@keelson/ports";

/**
 * Replaces a record atomically, without following symlinks. It is not synced, since a power cut also ends the pods.
 * Readers must therefore expect an empty file.
 */
export async function writeRecord(files: FileTree, path: string, text: string): Promise<void> {
  await files.write(`${path}.new`, utf8(text), 0o600);
  await files.rename(`${path}.new`, path);
}
