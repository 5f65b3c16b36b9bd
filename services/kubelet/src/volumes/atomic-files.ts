// Replaces all files of a volume atomically, like upstream's atomic writer. The visible files are symlinks into
// `..data`, itself a symlink to the directory with the current set. A new set is written next to it, then `..data` is
// swapped. If the kubelet is killed, either the old or the new set is intact, and the next call cleans up.
import type { VolumeFile, VolumeFiles } from "@keelson/pods";
import { AppError, equalBytes } from "@keelson/base";
import type { Clock, FileTree } from "@keelson/ports";

type World = { readonly files: FileTree; readonly clock: Clock };

const dataName = "..data";
const nextDataName = "..data_tmp";

/** True when there was something to change. `gid`: the group that may read everything. */
export async function replaceFiles(
  { files, clock }: World,
  directory: string,
  wanted: VolumeFiles,
  gid: number | undefined,
): Promise<boolean> {
  const names = await files.list(directory);
  const present = names.includes(dataName) ? await files.readLink(`${directory}/${dataName}`) : undefined;
  // Clean up after a kubelet that was killed mid-update.
  for (const name of names)
    if (name.startsWith("..") && name !== dataName && name !== present) await files.remove(`${directory}/${name}`);
  const visible = new Set([...wanted.keys()].map((path) => path.split("/")[0] ?? ""));
  const stale = names.filter((name) => !name.startsWith("..") && !visible.has(name));
  const isPresent = present !== undefined && (await holds(files, `${directory}/${present}`, wanted));
  if (isPresent && stale.length === 0 && [...visible].every((name) => names.includes(name))) return false;
  if (!isPresent) {
    const next = nameOfSet(clock.wallMs(), present);
    await writeSet(files, `${directory}/${next}`, wanted, gid);
    await linkVisible(files, directory, visible, names);
    await files.link(`${directory}/${nextDataName}`, next);
    await files.rename(`${directory}/${nextDataName}`, `${directory}/${dataName}`);
  } else await linkVisible(files, directory, visible, names);
  for (const name of stale) await files.remove(`${directory}/${name}`);
  if (!isPresent && present !== undefined) await files.remove(`${directory}/${present}`);
  return true;
}

/** A name such as `..2026_02_03_04_05_06.789`, different from the current set's. */
function nameOfSet(nowMs: number, present: string | undefined): string {
  const name = (ms: number): string =>
    `..${new Date(ms).toISOString().replace("T", "_").replace("Z", "").replaceAll(/[-:]/g, "_")}`;
  return name(nowMs) === present ? name(nowMs + 1) : name(nowMs);
}

async function linkVisible(
  files: FileTree,
  directory: string,
  visible: ReadonlySet<string>,
  names: readonly string[],
): Promise<void> {
  for (const name of visible)
    if (!names.includes(name)) await files.link(`${directory}/${name}`, `${dataName}/${name}`);
}

async function writeSet(
  files: FileTree,
  directory: string,
  wanted: VolumeFiles,
  gid: number | undefined,
): Promise<void> {
  const made = new Set<string>();
  const make = async (path: string): Promise<void> => {
    if (made.has(path)) return;
    made.add(path);
    await files.makeDirectory(path, 0o755);
    if (gid !== undefined) await files.change(path, { gid, mode: 0o2755 });
  };
  await make(directory);
  for (const [path, file] of wanted) {
    const parents = path.split("/").slice(0, -1);
    for (let depth = 1; depth <= parents.length; depth++)
      await make(`${directory}/${parents.slice(0, depth).join("/")}`);
    await writeFile(files, `${directory}/${path}`, file, gid);
  }
}

async function writeFile(files: FileTree, path: string, file: VolumeFile, gid: number | undefined): Promise<void> {
  const mode = gid === undefined ? file.mode : file.mode | 0o440;
  await files.write(path, file.bytes, mode);
  if (gid !== undefined || file.uid !== undefined) await files.change(path, { uid: file.uid, gid, mode });
}

async function holds(files: FileTree, directory: string, wanted: VolumeFiles): Promise<boolean> {
  const left = new Set(wanted.keys());
  const check = async (inside: string): Promise<boolean> => {
    for (const name of await files.list(`${directory}/${inside}`)) {
      const path = `${inside}${name}`;
      const file = wanted.get(path);
      if (file === undefined) {
        const isParent = [...wanted.keys()].some((other) => other.startsWith(`${path}/`));
        if (!isParent || !(await check(`${path}/`))) return false;
      } else if (equalBytes(await files.read(`${directory}/${path}`), file.bytes)) left.delete(path);
      else return false;
    }
    return true;
  };
  try {
    return (await check("")) && left.size === 0;
  } catch (error) {
    // A set that cannot be read is replaced.
    if (error instanceof AppError) return false;
    throw error;
  }
}
