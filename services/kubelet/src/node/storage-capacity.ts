// A real node's ephemeral-storage capacity: the size of the file system that holds --root-dir.
import { messageOf } from "@keelson/base";
import type { FileTree, Logger } from "@keelson/ports";
import { makeDirectories } from "../volumes/directories.ts";

type Capacity = Readonly<Record<string, string>>;

/** Measures once, because pooled file systems report a size that changes with every write. Zero until it succeeds. */
export function storageCapacity(files: FileTree, rootDir: string, logger: Logger): () => Promise<Capacity> {
  let bytes: number | undefined;
  return async () => {
    try {
      if (bytes === undefined) await makeDirectories(files, rootDir);
      bytes ??= (await files.space(rootDir)).capacityBytes;
    } catch (error) {
      logger.log("warn", "failed to get the size of the root directory's file system", { reason: messageOf(error) });
    }
    return { "ephemeral-storage": `${Math.floor((bytes ?? 0) / 1024)}Ki` };
  };
}
