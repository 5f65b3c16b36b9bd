// Atomic file writes, so that a cluster's configuration survives a full disk or a crash. Code behind the Disk port has
// `writeAtomically` in `@keelson/process`.
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { syncDirectorySync } from "./directories.ts";
import { tryReadText } from "./text-file.ts";

/**
 * Atomically replaces a file that only its owner may read, creating its directory. Does nothing if the contents are
 * unchanged. The new contents survive a power cut; with `sync: false`, a power cut can leave the file empty.
 */
export function writeWhole(path: string, text: string, { sync = true }: { readonly sync?: boolean } = {}): void {
  if (tryReadText(path) === text) return;
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const draft = `${path}.new`;
  writeFileSync(draft, text, { mode: 0o600 });
  if (sync) renameDurably(draft, path);
  else renameSync(draft, path);
}

/** Gives a finished draft its name. The contents and the name survive a power cut. */
export function renameDurably(draft: string, path: string): void {
  syncFile(draft);
  renameSync(draft, path);
  try {
    syncDirectorySync(dirname(path));
  } catch (error) {
    // Some network file systems cannot sync a directory, and a user may write to one without permission to read it.
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "EINVAL" && code !== "EACCES") throw error;
  }
}

function syncFile(path: string): void {
  // Windows syncs only a file that is open for writing.
  const descriptor = openSync(path, process.platform === "win32" ? "r+" : "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
