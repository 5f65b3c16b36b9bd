// Creates the kubelet's directories, by default accessible only to its user and group.
import { AppError } from "@keelson/base";
import type { FileTree } from "@keelson/ports";

/** Makes the directory and its missing parents. */
export async function makeDirectories(files: FileTree, path: string, mode = 0o750): Promise<void> {
  if (path === "" || (await files.look(path, { follow: true })) !== undefined) return;
  await makeMountPoint(files, path, mode);
}

/** Does what `makeDirectories` does, without looking at the directory itself, which may be on a server that hangs. */
export async function makeMountPoint(files: FileTree, path: string, mode = 0o750): Promise<void> {
  await makeDirectories(files, parentOf(path), mode);
  try {
    await files.makeDirectory(path, mode);
  } catch (error) {
    // Another pod may have created it concurrently.
    if (!(error instanceof AppError && error.code === "files.exists")) throw error;
  }
}

/** Empty for what lies in the root. */
export function parentOf(path: string): string {
  return path.replace(/\/+[^/]*\/*$/, "");
}
