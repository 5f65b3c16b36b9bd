// Damages what a member keeps on disk, as a faulty disk or a careless operator does. It knows nothing of the formats, so it
// works on etcd too. Files are changed in place, so a running member meets the damage through its open files and mappings.
import { existsSync } from "node:fs";
import { cp, type FileHandle, open, readdir, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { must, type Prng } from "@keelson/base";

/** A file or directory of a member. */
export type DataFile = {
  /** Relative to the data directory, which is itself `.`. */
  readonly path: string;
  /** The path without its numbers, such as `wal/*.wal`. A directory's ends with a slash. */
  readonly kind: string;
  readonly isDirectory: boolean;
  /** Without the zeros at its end, which were only allocated. */
  readonly usedBytes: number;
};

/** A file is taken to end at its first block of this size that has only zeros. */
const blockBytes = 256 * 1024;
const flipTriesMax = 1_000;
const rememberedRepairsMax = 2;
/** Where a member that has repaired itself keeps the files that it no longer uses. */
const setAside = /(^|\/)damaged(\/|$)/;
/** What differs between the names of files of one kind: hexadecimal numbers, perhaps after a letter for their generation. */
const numberedName = /(?<=^|\/)(?:[a-z]\.)?\d[\da-f-]*(?=\.)/;
const zeros = Buffer.alloc(blockBytes);

/** Everything in `dataDir`, sorted by path. What a member has set aside, or removes meanwhile, is left out. */
export async function listDataFiles(dataDir: string): Promise<DataFile[]> {
  const entries = await readdir(dataDir, { recursive: true, withFileTypes: true });
  const files: DataFile[] = [{ path: ".", kind: "./", isDirectory: true, usedBytes: 0 }];
  for (const entry of entries) {
    const path = relative(dataDir, join(entry.parentPath, entry.name));
    if (setAside.test(path)) continue;
    const kind = path.replace(numberedName, "*");
    if (entry.isDirectory()) files.push({ path, kind: `${kind}/`, isDirectory: true, usedBytes: 0 });
    const usedBytes = entry.isFile() ? await unlessGone(usedBytesOf(join(dataDir, path))) : undefined;
    if (usedBytes !== undefined) files.push({ path, kind, isDirectory: false, usedBytes });
  }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Half of the time every kind of file is equally likely, so that small files are hit too. Otherwise every byte is. */
export function pickFileToFlip(files: readonly DataFile[], prng: Prng): DataFile {
  const used = files.filter(({ usedBytes }) => usedBytes > 0);
  if (prng.chance(0.5)) return prng.pick(prng.pick([...Map.groupBy(used, ({ kind }) => kind).values()]));
  let left = prng.below(used.reduce((sum, { usedBytes }) => sum + usedBytes, 0));
  return must(
    used.find(({ usedBytes }) => (left -= usedBytes) < 0),
    "every byte is in a file",
  );
}

/** Flips one bit of a byte that is not zero, since most zeros are free space. Returns what it did. */
export async function flipBit(dataDir: string, { path, usedBytes }: DataFile, prng: Prng): Promise<string> {
  await using file = await open(join(dataDir, path), "r+");
  let offset = 0;
  let byte = 0;
  for (let tries = 0; byte === 0 && tries < flipTriesMax; tries++) {
    offset = prng.below(usedBytes);
    byte = (await readAt(file, offset, 1))[0] ?? 0;
  }
  const bit = prng.below(8);
  await file.write(Uint8Array.of(byte ^ (1 << bit)), 0, 1, offset);
  return `bit ${bit} of byte ${offset} of ${path} is flipped`;
}

export async function cutFile(dataDir: string, { path, usedBytes }: DataFile, prng: Prng): Promise<string> {
  const length = prng.below(Math.max(1, usedBytes));
  await truncate(join(dataDir, path), length);
  return `${path} is cut from ${usedBytes} to ${length} bytes`;
}

export async function deleteFile(dataDir: string, { path }: DataFile): Promise<string> {
  // A running member may create files in a directory while it is emptied.
  await rm(join(dataDir, path), { recursive: true, maxRetries: 10, retryDelay: 10 });
  return `${path} is deleted`;
}

/** Copies a file or directory to the same path below `copyDir`. Pause the member meanwhile, as a volume's snapshot does. */
export async function keepCopy(dataDir: string, { path }: DataFile, copyDir: string): Promise<void> {
  await rm(copyDir, { recursive: true, force: true });
  await cp(join(dataDir, path), join(copyDir, path), { recursive: true });
}

/** Overwrites a file with what `keepCopy` kept, or replaces a directory. Undefined: the file is gone, or has not changed since. */
export async function putCopyBack(dataDir: string, file: DataFile, copyDir: string): Promise<string | undefined> {
  const target = join(dataDir, file.path);
  const copy = join(copyDir, file.path);
  if (!existsSync(target)) return undefined;
  if (file.isDirectory) {
    await deleteFile(dataDir, file);
    await cp(copy, target, { recursive: true });
  } else {
    const older = await readFile(copy);
    if (older.equals(await readFile(target))) return undefined;
    await writeFile(target, older);
  }
  return `${file.path} is put back to an older copy`;
}

/**
 * A member that needs repair again and again stops, because its disk is failing. This deletes its record of repairs well before
 * that, as an operator does who has replaced the disk.
 */
export async function forgetRepairs(dataDir: string): Promise<void> {
  const path = join(dataDir, "repairs.json");
  const record = await unlessGone(readFile(path, "utf8"));
  if ((record?.match(/"kind"/g)?.length ?? 0) >= rememberedRepairsMax) await rm(path, { force: true });
}

/** Undefined if the action failed because its file no longer exists. */
export async function unlessGone<T>(action: Promise<T>): Promise<T | undefined> {
  try {
    return await action;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

async function usedBytesOf(path: string): Promise<number> {
  const { size } = await stat(path);
  await using file = await open(path, "r");
  let usedBytes = 0;
  for (let offset = 0; offset < size; offset += blockBytes) {
    const block = await readAt(file, offset, blockBytes);
    if (block.equals(zeros.subarray(0, block.length))) break;
    usedBytes = offset + block.findLastIndex((byte) => byte !== 0) + 1;
  }
  return usedBytes;
}

async function readAt(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, offset);
  return buffer.subarray(0, bytesRead);
}
