// The FileTree port over node:fs. Operations that must resist symlink attacks go through descriptors.
import { constants, type Stats } from "node:fs";
import {
  chmod,
  lchown,
  lstat,
  mkdir,
  open,
  readdir,
  readlink,
  realpath,
  rename,
  rmdir,
  stat,
  statfs,
  symlink,
  unlink,
} from "node:fs/promises";
import { AppError, messageOf } from "@keelson/base";
import type { FileFacts, FileTree } from "@keelson/ports";
import { codeOf, descriptorPath, factsOf, outsideCode, pathOnly, pin, using } from "./descriptors.ts";
import { decodeFileName, encodePath } from "./file-names.ts";
import { pinInChild } from "./pin-in-child.ts";
import { removeDirectoryTree } from "./remove-tree.ts";

const noFollow = constants.O_NOFOLLOW;

type ReadOptions = NonNullable<Parameters<FileTree["read"]>[1]>;

export function createNodeFileTree(): FileTree {
  return {
    look: (path, options) => failing(() => look(path, options?.follow === true)),
    space: (path) =>
      failing(async () => {
        const { bsize, blocks, bavail, files, ffree } = await statfs(path);
        return { capacityBytes: blocks * bsize, availableBytes: bavail * bsize, inodes: files, inodesFree: ffree };
      }),
    resolve: (path) => failing(() => realpath(path)),
    list: (directory) => failing(() => listNames(directory)),
    read: (path, options) => failing(() => readBytes(path, options ?? {})),
    write: (path, bytes, mode) =>
      failing(() =>
        using(open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | noFollow, mode), async (file) => {
          await file.writeFile(bytes);
          await file.chmod(mode);
        }),
      ),
    makeDirectory: (path, mode) =>
      failing(async () => {
        await mkdir(path, { mode });
        await chmod(path, mode);
      }),
    link: (path, target) => failing(() => symlink(target, path)),
    readLink: (path) => failing(() => readlink(encodePath(path))),
    rename: (from, to) => failing(() => rename(encodePath(from), encodePath(to))),
    change: (path, { uid, gid, mode }) =>
      failing(async () => {
        const now = await lstat(encodePath(path));
        if (uid !== undefined || gid !== undefined) await lchown(encodePath(path), uid ?? now.uid, gid ?? now.gid);
        if (mode === undefined || now.isSymbolicLink()) return;
        // The name may have been replaced by a symlink since the lstat; O_NOFOLLOW guards against that.
        await using(open(encodePath(path), pathOnly | noFollow), (file) => chmod(descriptorPath(file), mode));
      }),
    remove: (path) => failing(() => removeTree(path)),
    removeDirectory: (path) => failing(() => rmdir(encodePath(path))),
    pin: (root, path, { makeMode, timeoutMs } = {}) =>
      failing(() =>
        timeoutMs === undefined ? pin(root, path, makeMode) : pinInChild({ root, path, makeMode }, timeoutMs),
      ),
  };
}

async function look(path: string, follow: boolean): Promise<FileFacts | undefined> {
  try {
    return factsOf(await (follow ? stat(encodePath(path)) : lstat(encodePath(path))));
  } catch (error) {
    // A container can nest directories until no path reaches them. A walk must be able to pass them by.
    if (["ENOENT", "ENOTDIR", "ENAMETOOLONG"].includes(codeOf(error))) return undefined;
    throw error;
  }
}

async function listNames(directory: string): Promise<readonly string[]> {
  const names = await readdir(encodePath(directory), { encoding: "buffer" });
  return names.sort((a, b) => Buffer.compare(a, b)).map(decodeFileName);
}

function readBytes(path: string, { lastBytes, follow = false }: ReadOptions): Promise<Uint8Array> {
  return using(open(encodePath(path), constants.O_RDONLY | (follow ? 0 : noFollow)), async (file) => {
    if (lastBytes === undefined) return await file.readFile();
    const { size } = await file.stat();
    const buffer = new Uint8Array(Math.min(lastBytes, size));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, size - buffer.length);
    return buffer.subarray(0, bytesRead);
  });
}

async function removeTree(path: string): Promise<void> {
  const facts = await lstatIfThere(path);
  if (facts === undefined) return;
  if (!facts.isDirectory()) return await unlink(encodePath(path));
  await removeDirectoryTree(path, facts.dev);
}

async function lstatIfThere(path: string): Promise<Stats | undefined> {
  try {
    return await lstat(encodePath(path));
  } catch (error) {
    if (codeOf(error) === "ENOENT") return undefined;
    throw error;
  }
}

const codes: Readonly<Record<string, string>> = {
  ENOENT: "files.not-found",
  EEXIST: "files.exists",
  ENOTEMPTY: "files.exists",
  EBUSY: "files.busy",
  [outsideCode]: "files.outside",
};

async function failing<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof AppError) throw error;
    throw new AppError(codes[codeOf(error)] ?? "files.failed", messageOf(error), { cause: error });
  }
}
