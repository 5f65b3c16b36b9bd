// The files of a dump, which is one file, a folder, or a tar or zip archive. Members of an archive are read in place, so
// their names never become paths. Symbolic links within a dump are not followed.
import { type FileHandle, mkdtemp, open, opendir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join, resolve, sep } from "node:path";
import { AppError } from "@keelson/base";
import { decompressed, readAt, tarMembers, type TarSource } from "@keelson/components";
import { dumpFilesMax } from "./limits.ts";

/** A file of a dump. Its `path` has slashes on every system. */
export type DumpFile = TarSource & { readonly path: string };

/** The files of a dump. They can be read until it is disposed of. */
export type DumpFiles = AsyncDisposable & {
  readonly files: readonly DumpFile[];
  /** Whether the dump is one plain file, whose name then says nothing about its content. */
  readonly isSingle: boolean;
};

/** The error for a dump that exceeds the limit of its size. */
export function tooLarge(bytesMax: number): AppError {
  return new AppError("cli.dump", `it has more than ${bytesMax / 2 ** 20} MiB; name one of its folders instead`);
}

/** Opens a dump. Throws AppError `cli.dump`, and the errors of the file system and of decompression. */
export async function openDump(path: string, bytesMax: number): Promise<DumpFiles> {
  if ((await stat(path)).isDirectory())
    return { files: await filesIn(resolve(path)), isSingle: false, [Symbol.asyncDispose]: async () => undefined };
  const copy = await anonymousFile();
  try {
    await using original = await open(path);
    let size = 0;
    for await (const piece of decompressed(original.createReadStream({ autoClose: false }))) {
      size += piece.length;
      if (size > bytesMax) throw tooLarge(bytesMax);
      await copy.appendFile(piece);
    }
    const source: TarSource = { size, read: (offset, length) => readAt(copy, offset, length) };
    const members = await membersOf(copy, source);
    if ((members ?? []).reduce((sum, member) => sum + member.size, 0) > bytesMax) throw tooLarge(bytesMax);
    const files = members ?? [{ ...source, path: basename(path) }];
    return { files, isSingle: members === undefined, [Symbol.asyncDispose]: () => copy.close() };
  } catch (error) {
    await copy.close();
    throw error;
  }
}

/** A dump may hold Secrets, so its unpacked copy has no name, and is gone however the process ends. */
async function anonymousFile(): Promise<FileHandle> {
  const folder = await mkdtemp(join(tmpdir(), "keelson-dump-"));
  try {
    return await open(join(folder, "unpacked"), "wx+", 0o600);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The members of an archive, or undefined if the file is none. */
async function membersOf(file: FileHandle, source: TarSource): Promise<readonly DumpFile[] | undefined> {
  const head = (await source.read(0, 512)).toString("latin1");
  if (head.startsWith("PK\x03\x04")) return (await import("./zip-members.ts")).zipMembers(file);
  if (!head.startsWith("ustar", 257) || !head.includes("\0")) return undefined;
  const members = await tarMembers(source);
  if (members === undefined)
    throw new AppError("cli.dump", `the tar archive is incomplete, or has more than ${dumpFilesMax} members`);
  return [...members].flatMap(([path, member]): readonly DumpFile[] =>
    member.kind === "file"
      ? [{ path, size: member.size, read: (offset, length) => source.read(member.offset + offset, length) }]
      : [],
  );
}

async function filesIn(root: string): Promise<readonly DumpFile[]> {
  const files: DumpFile[] = [];
  const folders = [root];
  for (const folder of folders)
    for await (const entry of await opendir(folder)) {
      if (files.length + folders.length > dumpFilesMax)
        throw new AppError("cli.dump", `it has more than ${dumpFilesMax} files; name one of its folders instead`);
      const path = join(folder, entry.name);
      if (entry.isDirectory()) folders.push(path);
      if (!entry.isFile()) continue;
      const read: DumpFile["read"] = async (offset, length) => {
        await using handle = await open(path);
        return await readAt(handle, offset, length);
      };
      files.push({ path: path.replaceAll(sep, "/"), size: (await stat(path)).size, read });
    }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}
