// A copy of an lmdb environment without its free pages, and the file operations that put it in the original's place.
// Both files hold the same state and the rename is atomic, so a crash at any point leaves a usable database.
// The rows are copied one by one, because the file that lmdb-js 3.5.6 writes with `backup(path, true)` can crash it.
import { mkdirSync, renameSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { text } from "@keelson/base";
import { syncDirectorySync } from "../node/directories.ts";
import { databaseBytes, openRoot, openTree, type Root, type Tree } from "./environment.ts";
import { FileReserve } from "./file-reserve.ts";
import { commitSpareBytes, copyBytesMax, copyRowsMax } from "./limits.ts";

const copyDirectory = (directory: string): string => join(directory, "defragment");

/** Writes and syncs a copy of `source`, which must not change meanwhile. `check` may throw to abandon it. */
export async function writeCompactCopy(source: Root, directory: string, check: () => void): Promise<void> {
  mkdirSync(copyDirectory(directory));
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
    // The root's keys are the names of all trees, also of those that this process has not opened.
    const names = [...source.getKeys({ start: Uint8Array.of(0) })].map((key) => text(key).replace(/\0$/, ""));
    await makeRoom(0);
    for (const name of names) await copyTree(openTree(source, name), openTree(copy, name), makeRoom);
    await copy.flushed;
    copiedBytes = databaseBytes(copy);
  } finally {
    await copy.close();
  }
  await reserve.release(copiedBytes);
}

async function copyTree(source: Tree, copy: Tree, makeRoom: (rowBytes: number) => Promise<void>): Promise<void> {
  for (let last: Uint8Array | undefined, bytes = 1; bytes > 0;) {
    const rows: { readonly key: Uint8Array; readonly value: Uint8Array }[] = [];
    const range = { start: last ?? Uint8Array.of(0), exclusiveStart: last !== undefined, limit: copyRowsMax };
    bytes = 0;
    for (const row of source.getRange(range)) {
      rows.push(row);
      last = row.key;
      bytes += row.key.length + row.value.length;
      if (bytes >= copyBytesMax) break;
    }
    await makeRoom(bytes);
    await Promise.all(new Set(rows.map(({ key, value }) => copy.put(key, value))));
  }
}

/** Replaces the files. An environment that is still open keeps the old ones until it is closed. */
export function installCompactCopy(directory: string): void {
  // lmdb identifies an open environment by its lock file.
  rmSync(join(directory, "lock.mdb"));
  renameSync(join(copyDirectory(directory), "data.mdb"), join(directory, "data.mdb"));
  syncDirectorySync(directory);
}

/** Removes an unfinished copy without blocking the event loop, because freeing gigabytes can take seconds. */
export function abandonCompactCopy(directory: string): Promise<void> {
  return rm(copyDirectory(directory), { recursive: true, force: true });
}

export function removeCompactCopy(directory: string): void {
  rmSync(copyDirectory(directory), { recursive: true, force: true });
}
