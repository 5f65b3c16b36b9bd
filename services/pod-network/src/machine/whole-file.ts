// Small files that other programs read. They are written atomically, and only if they differ.
import { AppError, text, utf8 } from "@keelson/base";
import type { Disk } from "@keelson/ports";

const fileBytesMax = 1024 * 1024;

/** Undefined when there is no such file. */
export async function readFile(disk: Disk, path: string): Promise<string | undefined> {
  try {
    const file = await disk.open(path);
    try {
      return text(await file.read(0, fileBytesMax));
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
  const directory = path.slice(0, path.lastIndexOf("/"));
  await disk.makeDirectory(directory);
  const draft = `${path}.new`;
  await disk.remove(draft);
  const file = await disk.open(draft, { create: true });
  try {
    await file.write(utf8(contents), 0);
    await file.datasync();
  } finally {
    await file.close();
  }
  await disk.rename(draft, path);
  await disk.syncDirectory(directory);
  return true;
}
