// Checks that a data directory is writable and has free space before anything in it is touched, because a disk that
// fills during startup can leave partial files behind.
import { accessSync, constants, existsSync, statfsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { AppError, messageOf } from "@keelson/base";

const mebibyte = 1024 ** 2;

/** Throws AppError `dir.unusable` when nothing can be written, and `disk.full` when fewer than `bytesMin` are free. */
export function requireFreeSpace(directory: string, bytesMin: number): void {
  let at = resolve(directory);
  while (!existsSync(at) && dirname(at) !== at) at = dirname(at); // it will be created on its parent's disk
  try {
    accessSync(at, constants.W_OK);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot write to the data directory ${directory}: ${messageOf(error)}`, {
      cause: error,
    });
  }
  const free = freeBytes(at);
  if (free >= bytesMin) return;
  const text = `the disk of the data directory ${directory} is full: ${mebibytes(free)} are free, ${mebibytes(bytesMin)} are needed to start`;
  throw new AppError("disk.full", text);
}

function freeBytes(path: string): number {
  const { bsize, bfree, bavail } = statfsSync(path);
  return bsize * (process.getuid?.() === 0 ? bfree : bavail); // a part is kept for root
}

function mebibytes(bytes: number): string {
  return `${(bytes / mebibyte).toFixed(1)} MiB`;
}
