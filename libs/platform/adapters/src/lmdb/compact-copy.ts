// A copy of an lmdb environment without its free pages, and the file operations that put it in the original's place.
// Both files hold the same state and the rename is atomic, so a crash at any point leaves a usable database.
// The rows are copied one by one, because the file that lmdb-js 3.5.6 writes with `backup(path, true)` can crash it.
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { text } from "@keelson/base";
import { openRoot, openTree, type Root, type Tree } from "./environment.ts";
import { copyBytesMax, copyRowsMax } from "./limits.ts";

const copyDirectory = (directory: string): string => join(directory, "defragment");

/** Writes and syncs a copy of `source`, which must not change meanwhile. `check` may throw to abandon it. */
export async function writeCompactCopy(source: Root, directory: string, check: () => void): Promise<void> {
  mkdirSync(copyDirectory(directory));
  const copy = openRoot(copyDirectory(directory));
  try {
    // The root's keys are the names of all trees, also of those that this process has not opened.
    const names = [...source.getKeys({ start: Uint8Array.of(0) })].map((key) => text(key).replace(/\0$/, ""));
    for (const name of names) await copyTree(openTree(source, name), openTree(copy, name), check);
    await copy.flushed;
  } finally {
    await copy.close();
  }
}

async function copyTree(source: Tree, copy: Tree, check: () => void): Promise<void> {
  for (let last: Uint8Array | undefined, bytes = 1; bytes > 0;) {
    check();
    const writes = new Set<Promise<boolean>>();
    const range = { start: last ?? Uint8Array.of(0), exclusiveStart: last !== undefined, limit: copyRowsMax };
    bytes = 0;
    for (const { key, value } of source.getRange(range)) {
      writes.add(copy.put(key, value));
      last = key;
      bytes += key.length + value.length;
      if (bytes >= copyBytesMax) break;
    }
    await Promise.all(writes);
  }
}

/** Replaces the files. An environment that is still open keeps the old ones until it is closed. */
export function installCompactCopy(directory: string): void {
  // lmdb identifies an open environment by its lock file.
  rmSync(join(directory, "lock.mdb"));
  renameSync(join(copyDirectory(directory), "data.mdb"), join(directory, "data.mdb"));
  const handle = openSync(directory, "r");
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

export function removeCompactCopy(directory: string): void {
  rmSync(copyDirectory(directory), { recursive: true, force: true });
}
