// Deletes a tree that a container has written, so its names may be any bytes, and its paths longer than PATH_MAX.
import { randomUUID } from "node:crypto";
import { lstat, readdir, rename, rmdir, unlink } from "node:fs/promises";
import { AppError } from "@keelson/base";
import { decodeFileName, encodePath } from "./file-names.ts";

/** A directory this far below the root is moved up. With a root of ordinary length, paths then stay below PATH_MAX (4,096). */
const depthBytesMax = 2_048;

/**
 * `device` is that of the directory `root`. Nothing is deleted through a mount: a mount point, or a directory of another
 * device, fails with EBUSY or AppError `files.busy`.
 */
export async function removeDirectoryTree(root: string, device: number): Promise<void> {
  const pathBytesMax = Buffer.byteLength(root) + depthBytesMax;
  const movedUp: string[] = [];

  const empty = async (path: string): Promise<void> => {
    for (const entry of await readdir(encodePath(path), { withFileTypes: true, encoding: "buffer" })) {
      const inside = `${path}/${decodeFileName(entry.name)}`;
      if (entry.isDirectory()) await removeOrMoveUp(inside);
      else await unlink(encodePath(inside));
    }
  };

  const removeOrMoveUp = async (path: string): Promise<void> => {
    if (await removeIfEmpty(path)) return;
    if ((await lstat(encodePath(path))).dev !== device)
      throw new AppError("files.busy", `something is mounted at ${path}`, { retryable: true });
    if (Buffer.byteLength(path) > pathBytesMax) {
      const shorter = `${root}/${randomUUID()}`;
      await rename(encodePath(path), encodePath(shorter));
      movedUp.push(shorter);
      return;
    }
    await empty(path);
    await rmdir(encodePath(path));
  };

  if (await removeIfEmpty(root)) return;
  await empty(root);
  for (let next = movedUp.pop(); next !== undefined; next = movedUp.pop()) await removeOrMoveUp(next);
  await rmdir(encodePath(root));
}

/**
 * Fails with EBUSY at a mount point. This must come before any other call for the directory: `lstat` does not tell a bind
 * mount from the disk around it, and waits for ever if a file server does not answer. `rmdir` does not enter the mount.
 */
async function removeIfEmpty(path: string): Promise<boolean> {
  try {
    await rmdir(encodePath(path));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOTEMPTY") return false;
    throw error;
  }
}
