// Reads one of the data directory's small JSON files.
import { jsonFields, strictText } from "@keelson/base";
import type { Disk } from "@keelson/ports";

/** A file that is missing or damaged has no fields. The caller checks those that it needs. */
export async function readFields(disk: Disk, path: string): Promise<Readonly<Record<string, unknown>>> {
  if (!(await disk.exists(path))) return {};
  const file = await disk.open(path);
  const bytes = await file.read(0, await file.size());
  await file.close();
  return jsonFields(strictText(bytes));
}
