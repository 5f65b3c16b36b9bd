// Directories that ignore themselves in git, so that `git add .` does not take the keys and data that Keelson keeps in them.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeDirectories } from "./directories.ts";

/** A check for an empty directory must skip this name. */
export const gitIgnoreFile = ".gitignore";

const ignoreAll = "# Written by Keelson.\n*\n";

export type IgnoredDirectoryOptions = {
  /** Of the directories that are created. Default: 0700. */
  readonly mode?: number;
  /**
   * With this, a directory that exists is ignored too, if it has no entries but these. Without it, such a directory is
   * the user's even if it is empty.
   */
  readonly ownNames?: readonly string[];
};

/**
 * Creates `path` and its missing parents, and puts a `.gitignore` for everything into it. A directory of the user's is left
 * as it is. Returns whether the directory ignores itself. Throws only what creating a directory throws.
 */
export function makeIgnoredDirectory(path: string, { mode, ownNames }: IgnoredDirectoryOptions = {}): boolean {
  const isNew = !existsSync(path);
  if (isNew) makeDirectories(path, mode);
  const file = join(path, gitIgnoreFile);
  try {
    // A crash or a full disk can leave the file empty.
    const present = existsSync(file) ? readFileSync(file, "utf8") : "";
    if (present !== "") return present === ignoreAll;
    if (!isNew && (ownNames === undefined || !hasOnly(path, ownNames))) return false;
    writeFileSync(file, ignoreAll);
    return true;
  } catch {
    return false; // the caller's own first write reports what is wrong with the directory
  }
}

function hasOnly(directory: string, names: readonly string[]): boolean {
  return readdirSync(directory).every((name) => [...names, gitIgnoreFile, "lost+found"].includes(name));
}
