// Folders that Keelson shares with other programs, which it removes only when nothing else is in them.
import { existsSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";

/** Their paths; none where the folder is missing. */
export function entriesOf(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

/** A mount point or a symbolic link stays. */
export function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!["ENOENT", "ENOTEMPTY", "EBUSY", "ENOTDIR"].includes(code)) throw error;
  }
}
