// Replaces a small file through the Disk port by writing a draft and renaming it. Code that uses Node directly has
// `writeWhole` in `@keelson/adapters/whole-file`.
import { utf8 } from "@keelson/base";
import type { Disk } from "@keelson/ports";

/**
 * Readers see the old contents or the new, never a part. The file has mode 0600, and its directory must exist. The new
 * contents survive a power cut once this resolves; with `sync: false`, a power cut can leave the file empty.
 */
export async function writeAtomically(
  disk: Disk,
  { path, text, sync = true }: { readonly path: string; readonly text: string | Uint8Array; readonly sync?: boolean },
): Promise<void> {
  const draft = `${path}.new`;
  const bytes = typeof text === "string" ? utf8(text) : text;
  const file = await disk.open(draft, { create: true });
  try {
    // An earlier attempt may have left a longer draft.
    await file.truncate(bytes.length);
    await file.write(bytes, 0);
    if (sync) await file.datasync();
  } finally {
    await file.close();
  }
  await disk.rename(draft, path);
  if (sync) await disk.syncDirectory(directoryOf(path));
}

function directoryOf(path: string): string {
  const slash = path.lastIndexOf("/");
  return slash < 0 ? "." : path.slice(0, slash) || "/";
}
