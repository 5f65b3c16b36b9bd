// Releases up to 0.8.0 change rows without updating the database's checksum, which they may do after a rollback. They also
// remove the folder `defragment` whenever they open a database. So while this empty file is in that folder, none of them has
// written, and a wrong checksum is damage.
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isOutOfSpace } from "../node/free-space.ts";

export const defragmentFolder = (directory: string): string => join(directory, "defragment");

const markPath = (directory: string): string => join(defragmentFolder(directory), "checksums-are-current");

export function hasChecksumMark(directory: string): boolean {
  return existsSync(markPath(directory));
}

/** Call it once a commit with the checksum is on the disk. Returns false if the disk has no room for the mark. */
export function setChecksumMark(directory: string): boolean {
  try {
    mkdirSync(defragmentFolder(directory), { recursive: true, mode: 0o700 });
    writeFileSync(markPath(directory), "", { mode: 0o600 });
    return true;
  } catch (error) {
    if (isOutOfSpace(error)) return false;
    throw error;
  }
}
