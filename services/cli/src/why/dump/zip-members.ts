// Lists the members of a zip archive, and reads each on demand, within the limits of a dump.
import type { FileHandle } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { crc32 } from "node:zlib";
import { AppError, messageOf } from "@keelson/base";
import { type Entry, fromFdPromise, type ZipFile } from "yauzl";
import type { DumpFile } from "./files.ts";
import { dumpFilesMax, fileBytesMax } from "./limits.ts";

/** The files of a zip archive, which the caller closes. Throws AppError `cli.dump`. Reading a damaged member throws too. */
export async function zipMembers({ fd }: FileHandle): Promise<readonly DumpFile[]> {
  // With `decodeStrings`, yauzl rejects names such as `../a`. They are harmless here, because no name becomes a path.
  const zip = await fromFdPromise(fd, { autoClose: false, decodeStrings: false }).catch(damaged);
  if (zip.entryCount > dumpFilesMax) throw invalid(`has more than ${dumpFilesMax} members`);
  const entries = await entriesOf(zip).catch(damaged);
  if (entries.some((entry) => entry.isEncrypted())) throw invalid("is encrypted; unpack it first");
  return entries.map((entry) => ({
    path: entry.fileNameRaw.toString().replaceAll("\\", "/"),
    size: entry.uncompressedSize,
    read: async (offset, length) => (await contentOf(zip, entry)).subarray(offset, offset + length),
  }));
}

/** The entries stay in memory, and each may have 192 KiB of name, comment and extra fields. */
async function entriesOf(zip: ZipFile): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  let bytes = 0;
  for await (const entry of zip.eachEntry()) {
    bytes += entry.fileNameLength + entry.extraFieldLength + entry.fileCommentLength;
    if (bytes > fileBytesMax) throw new Error("its directory is too large");
    entries.push(entry);
  }
  return entries;
}

/** yauzl stops at the size that the entry declares, but leaves the checksum to its caller. */
async function contentOf(zip: ZipFile, entry: Entry): Promise<Buffer> {
  if (!entry.canDecodeFileData()) throw invalid(`uses the compression method ${entry.compressionMethod}`);
  if (entry.uncompressedSize > fileBytesMax) throw invalid("has a member that is too large; unpack it first");
  const content = await zip.openReadStreamPromise(entry).then(buffer).catch(damaged);
  if (crc32(content) !== entry.crc32) throw invalid("is damaged (wrong checksum)");
  return content;
}

function damaged(error: unknown): never {
  throw invalid(`is incomplete or damaged (${messageOf(error)})`);
}

function invalid(what: string): AppError {
  return new AppError("cli.dump", `the zip archive ${what}`);
}
