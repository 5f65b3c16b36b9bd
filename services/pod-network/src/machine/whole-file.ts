// Small files that other programs read. They are written atomically, and only if they differ.
import { AppError, text } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";

const fileBytesMax = 1024 * 1024;

/** Undefined when there is no such file. */
export async function readFile(disk: Disk, path: string): Promise<string | undefined> {
  try {
    const file = await disk.open(path);
    try {
      return text(await file.read(0, Math.min(await file.size(), fileBytesMax)));
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof AppError && error.code === "disk.not-found") return undefined;
    throw error;
  }
}

/** Readers see the old contents or the new, never a part. True when something changed. */
export async function replaceFile(disk: Disk, path: string, contents: string): Promise<boolean> {
  if ((await readFile(disk, path)) === contents) return false;
  await disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
  await writeAtomically(disk, { path, text: contents });
  return true;
}
