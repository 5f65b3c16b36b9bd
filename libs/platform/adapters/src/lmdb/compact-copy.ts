// A copy of an lmdb environment without its free pages, and the file operations that put it in the original's place.
// Both files hold the same state and the rename is atomic, so a crash at any point leaves a usable database.
// The rows are copied one by one, because the file that lmdb-js 3.5.6 writes with `backup(path, true)` can crash it.
import { mkdirSync, renameSync, rmSync } from "node:fs";
import { type FileHandle, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import { syncDirectorySync } from "../node/directories.ts";
import type { Change } from "./change-layer.ts";
import type { CheckedDatabase } from "./checked-database.ts";
import { defragmentFolder, hasChecksumMark } from "./checksum-mark.ts";
import { databaseBytes, openRoot, openTree, reasonOf, type Tree } from "./environment.ts";
import { FileReserve } from "./file-reserve.ts";
import { commitSpareBytes, copyBytesMax, copyRowsMax } from "./limits.ts";
import type { StoredTree } from "./pages/stored-tree.ts";

const copyDirectory = (directory: string): string => join(defragmentFolder(directory), "copy");

export type CopyConditions = {
  readonly roomBytes: () => number;
  /** Called before each step. It may throw to abandon the copy. */
  readonly check: () => void;
};

/** Writes and syncs a copy of `source`, which must not change meanwhile. Resolves with the failure, if any, and then leaves no copy. */
export async function copyIfItFits(
  source: CheckedDatabase,
  directory: string,
  { roomBytes, check }: CopyConditions,
): Promise<AppError | undefined> {
  const { usedBytes } = source;
  const stepBytes = 2 * Math.min(usedBytes, copyBytesMax) + commitSpareBytes;
  try {
    if (roomBytes() < usedBytes + stepBytes) throw new Error("the disk has no space for a copy");
    await writeCompactCopy(source, directory, () => {
      check();
      if (roomBytes() < stepBytes) throw new Error("the disk is full");
    });
    return undefined;
  } catch (error) {
    await abandonCompactCopy(directory);
    return new AppError("storage.defragment-failed", `cannot defragment: ${await reasonOf(error)}`, { cause: error });
  }
}

async function writeCompactCopy(source: CheckedDatabase, directory: string, check: () => void): Promise<void> {
  mkdirSync(copyDirectory(directory), { recursive: true });
  const copy = openRoot(copyDirectory(directory));
  const reserve = new FileReserve(copyDirectory(directory));
  const makeRoom = async (rowBytes: number): Promise<void> => {
    check();
    // Half-filled pages can take twice the rows' bytes.
    const wanted = databaseBytes(copy) + 3 * rowBytes + commitSpareBytes;
    if (reserve.fileBytes < wanted && !(await reserve.extendTo(wanted))) throw new Error("the disk is full");
  };
  let copiedBytes: number;
  try {
    await makeRoom(0);
    for (const name of source.treeNames) await copyTree(source.tree(name), openTree(copy, name), makeRoom);
    await copy.flushed;
    copiedBytes = databaseBytes(copy);
  } finally {
    await copy.close();
  }
  await reserve.release(copiedBytes);
}

async function copyTree(source: StoredTree, copy: Tree, makeRoom: (rowBytes: number) => Promise<void>): Promise<void> {
  const rows: Change[] = [];
  let bytes = 0;
  const write = async (): Promise<void> => {
    await makeRoom(bytes);
    await Promise.all(new Set(rows.splice(0).map(([key, value]) => copy.put(key, value))));
    bytes = 0;
  };
  for (const row of source.rows()) {
    rows.push(row);
    bytes += row[0].length + row[1].length;
    if (rows.length >= copyRowsMax || bytes >= copyBytesMax) await write();
  }
  await write();
}

/**
 * Replaces the files, and returns a handle of the old database. An environment that is still open keeps the old files. Close
 * that first: the last close frees the blocks, which can take seconds, and only the handle's runs in the thread pool.
 */
export async function installCompactCopy(directory: string): Promise<FileHandle> {
  const replaced = await open(join(directory, "data.mdb"), "r");
  // lmdb identifies an open environment by its lock file.
  rmSync(join(directory, "lock.mdb"), { force: true });
  renameSync(join(copyDirectory(directory), "data.mdb"), join(directory, "data.mdb"));
  syncDirectorySync(directory);
  removeCompactCopy(directory);
  return replaced;
}

/** Removes an unfinished copy without blocking the event loop, because freeing gigabytes can take seconds. */
function abandonCompactCopy(directory: string): Promise<void> {
  return rm(copyDirectory(directory), { recursive: true, force: true });
}

export function removeCompactCopy(directory: string): void {
  // Releases up to 0.8.0 put their copy into the folder itself, which then has no mark.
  rmSync(hasChecksumMark(directory) ? copyDirectory(directory) : defragmentFolder(directory), {
    recursive: true,
    force: true,
  });
}
