// Works on files through descriptors, which resists symlink attacks: `/proc/self/fd/N/name` is the file `name` in the
// directory open as N, like openat(). `pin-main.ts` loads this file by itself, so it imports no code of other packages.
import { constants, type Stats } from "node:fs";
import { chmod, type FileHandle, mkdir, open, realpath, stat } from "node:fs/promises";
import { posix } from "node:path";
import type { FileFacts, FileKind, FileTree, PinnedFile } from "@keelson/ports";

/** Missing directories of a pinned path are created with this mode. */
export type MakeMode = NonNullable<Parameters<FileTree["pin"]>[2]>["makeMode"];

/**
 * O_PATH: a descriptor that only identifies a file. Node has no constant for it; the value is the same on every
 * supported Linux.
 */
export const pathOnly = process.platform === "linux" ? 0o10000000 : 0;
const noFollow = constants.O_NOFOLLOW;

/** The `code` of the error for a path that leaves its root. */
export const outsideCode = "EOUTSIDE";

/** Does `FileTree.pin` in this process. Its errors are Node's, or have the code `outsideCode`. */
export async function pin(root: string, path: string, wantedMode: MakeMode): Promise<PinnedFile> {
  if (pathOnly === 0) throw new Error("pinning a path is supported only on Linux");
  const realRoot = await realpath(root);
  const makeMode = wantedMode === "inherit" ? factsOf(await stat(realRoot)).mode : wantedMode;
  const steps = await stepsInside(realRoot, path, makeMode !== undefined);
  let at = await open(realRoot, pathOnly | noFollow);
  try {
    for (const step of steps) {
      const name = `${descriptorPath(at)}/${step}`;
      const next = await openOrMake(name, makeMode);
      await at.close();
      at = next;
    }
    const facts = factsOf(await at.stat());
    // It was replaced by a symlink after the path was resolved.
    if (facts.kind === "link") throw outside(root, path);
    const held = at;
    return { path: `/proc/${process.pid}/fd/${held.fd}`, facts, release: () => held.close() };
  } catch (error) {
    await at.close();
    throw error;
  }
}

/** The components from `root` to `path` with symlinks resolved; a missing tail is kept as it is. */
async function stepsInside(root: string, path: string, mayMiss: boolean): Promise<readonly string[]> {
  const missing: string[] = [];
  let present = posix.join(root, path);
  let real: string | undefined;
  while (real === undefined) {
    try {
      real = await realpath(present);
    } catch (error) {
      if (!mayMiss || codeOf(error) !== "ENOENT" || present === root) throw error;
      missing.unshift(posix.basename(present));
      present = posix.dirname(present);
    }
  }
  const inside = real === root || real.startsWith(root === "/" ? "/" : `${root}/`);
  if (!inside || path.split("/").includes("..")) throw outside(root, path);
  return [...real.slice(root.length).split("/"), ...missing].filter((step) => step !== "" && step !== ".");
}

/** It opens first, since a file server may answer `mkdir` of an existing directory with EACCES or EROFS. */
async function openOrMake(path: string, makeMode: number | undefined): Promise<FileHandle> {
  try {
    return await open(path, pathOnly | noFollow);
  } catch (error) {
    if (makeMode === undefined || codeOf(error) !== "ENOENT") throw error;
  }
  await makeIfMissing(path, makeMode);
  return await open(path, pathOnly | noFollow);
}

async function makeIfMissing(path: string, mode: number): Promise<void> {
  try {
    await mkdir(path, { mode });
  } catch (error) {
    if (codeOf(error) === "EEXIST") return;
    throw error;
  }
  await using(open(path, pathOnly | noFollow), (made) => chmod(descriptorPath(made), mode));
}

function outside(root: string, path: string): Error {
  return Object.assign(new Error(`subpath "${path}" not within volume path "${root}"`), { code: outsideCode });
}

/** Returns a path that leads to the open file, whatever has happened to its name. */
export function descriptorPath(file: FileHandle): string {
  return `/proc/self/fd/${file.fd}`;
}

/** Closes the file when `use` has ended. */
export async function using<T>(opening: Promise<FileHandle>, use: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await opening;
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** Converts Node's description of a file to the port's. */
export function factsOf(stats: Stats): FileFacts {
  const facts = {
    kind: kindOf(stats),
    mode: stats.mode & 0o7777,
    uid: stats.uid,
    gid: stats.gid,
    sizeBytes: stats.size,
  };
  // Inode numbers are reused at once.
  return stats.isSocket() ? { ...facts, socketId: `${stats.ino}/${stats.mtimeMs}` } : facts;
}

function kindOf(stats: Stats): FileKind {
  if (stats.isFile()) return "file";
  if (stats.isDirectory()) return "directory";
  if (stats.isSymbolicLink()) return "link";
  if (stats.isSocket()) return "socket";
  if (stats.isCharacterDevice()) return "character-device";
  return stats.isBlockDevice() ? "block-device" : "other";
}

/** Returns the code of a system error, such as `ENOENT`; empty if there is none. */
export function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
