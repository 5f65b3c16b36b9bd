// Checks that a data directory is writable and has free space before anything in it is touched, because a disk that
// fills during startup can leave partial files behind.
import { accessSync, constants, existsSync, statfsSync } from "node:fs";
import { constants as osConstants } from "node:os";
import { dirname, resolve } from "node:path";
import { AppError, messageOf } from "@keelson/base";

const mebibyte = 1024 ** 2;
/** The file system type of ext2, ext3 and ext4. */
const extType = 0xef53;
/** ext4 keeps up to this many blocks for its own metadata. It reports them as free, but not even root can write them. */
const extReservedBlocks = 4096;

/** Throws AppError `dir.unusable` when nothing can be written, and `disk.full` when fewer than `bytesMin` are free. */
export function requireFreeSpace(directory: string, bytesMin: number): void {
  const at = nearestExisting(directory);
  try {
    accessSync(at, constants.W_OK);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot write to the data directory ${directory}: ${messageOf(error)}`, {
      cause: error,
    });
  }
  const free = diskSpace(at).freeBytes;
  if (free >= bytesMin) return;
  const text = `the disk of the data directory ${directory} is full: ${mebibytes(free)} are free, ${mebibytes(bytesMin)} are needed to start`;
  throw new AppError("disk.full", text);
}

/** The size of the file system that holds `path`, and how much of it this process can still write. */
export function diskSpace(path: string): { readonly totalBytes: number; readonly freeBytes: number } {
  const { type, bsize, blocks, bfree, bavail } = statfsSync(nearestExisting(path));
  // Some FUSE and network file systems report no size.
  if (blocks === 0) return { totalBytes: Number.POSITIVE_INFINITY, freeBytes: Number.POSITIVE_INFINITY };
  // Only on ext4 may root write more than others. On btrfs, `bfree` includes space that no file can use.
  const hasRootReserve = type === extType && process.getuid?.() === 0;
  const free = hasRootReserve ? Math.max(bavail, bfree - extReservedBlocks) : bavail;
  return { totalBytes: bsize * blocks, freeBytes: bsize * free };
}

/** Whether a write failed because the file system is full, or the user's quota is used up. */
export function isOutOfSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // Node.js has no name for EDQUOT, and reports only its negated number.
  const { code, errno } = error as NodeJS.ErrnoException;
  return code === "ENOSPC" || errno === -osConstants.errno.EDQUOT;
}

/** A missing directory will be created on its parent's disk. */
function nearestExisting(path: string): string {
  let at = resolve(path);
  while (!existsSync(at) && dirname(at) !== at) at = dirname(at);
  return at;
}

function mebibytes(bytes: number): string {
  return `${(bytes / mebibyte).toFixed(1)} MiB`;
}
