// Checks a hostPath volume against its `type`. Error messages are upstream's.
import type { VolumeSetup } from "@keelson/pods";
import type { FileKind, FileTree } from "@keelson/ports";
import { makeDirectories, parentOf } from "./directories.ts";

const demands: Readonly<Record<string, { readonly kind: FileKind; readonly words: string }>> = {
  Directory: { kind: "directory", words: "a directory" },
  DirectoryOrCreate: { kind: "directory", words: "a directory" },
  File: { kind: "file", words: "a file" },
  FileOrCreate: { kind: "file", words: "a file" },
  Socket: { kind: "socket", words: "a socket file" },
  CharDevice: { kind: "character-device", words: "a character device" },
  BlockDevice: { kind: "block-device", words: "a block device" },
};

/** Creates the path for the `…OrCreate` types. Returns an error message, or undefined on success. */
export async function checkHostPath(
  files: FileTree,
  { path, type, mode = 0o755, provisionedVolume }: VolumeSetup & { readonly kind: "path" },
): Promise<string | undefined> {
  if (type === "") return undefined; // runtimes make a missing directory
  const demand = demands[type];
  if (demand === undefined) return `${type} is an invalid volume type`;
  let facts = await files.look(path, { follow: true });
  if (facts === undefined && type.endsWith("OrCreate")) {
    if (demand.kind === "directory") {
      await makeDirectories(files, parentOf(path), 0o755);
      await files.makeDirectory(path, mode);
    } else if ((await files.look(parentOf(path), { follow: true })) === undefined)
      return `open ${path}: no such file or directory`;
    else await files.write(path, new Uint8Array(0), 0o644);
    facts = await files.look(path, { follow: true });
  }
  if (facts === undefined && provisionedVolume !== undefined)
    return `the data of PersistentVolume ${provisionedVolume} is missing: ${path} is not a directory. Put the data back, or create the directory to go on with an empty volume`;
  return facts?.kind === demand.kind ? undefined : `hostPath type check failed: ${path} is not ${demand.words}`;
}
