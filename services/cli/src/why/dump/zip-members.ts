// Lists the members of a zip file from its central directory. It reads stored and deflated members, and no ZIP64.
import { crc32, inflateRawSync } from "node:zlib";
import { AppError } from "@keelson/base";
import type { TarSource } from "@keelson/components";
import type { DumpFile } from "./files.ts";
import { fileBytesMax } from "./limits.ts";

const endBytes = 22;
const entryBytes = 46;
const localHeaderBytes = 30;
const commentBytesMax = 0xffff;
const methods = { stored: 0, deflated: 8 } as const;

/** The files of a zip archive. Throws AppError `cli.dump`. Reading a damaged member throws too. */
export async function zipMembers(source: TarSource): Promise<readonly DumpFile[]> {
  const tailBytes = Math.min(source.size, endBytes + commentBytesMax);
  const tail = await source.read(source.size - tailBytes, tailBytes);
  const end = tail.lastIndexOf("PK\x05\x06");
  if (end < 0 || end + endBytes > tail.length) throw invalid("is incomplete");
  const count = tail.readUInt16LE(end + 10);
  const length = tail.readUInt32LE(end + 12);
  const start = tail.readUInt32LE(end + 16);
  if (count === 0xffff || start === 0xffff_ffff) throw invalid("is in the ZIP64 format; unpack it first");
  if (start + length > source.size || length > fileBytesMax) throw invalid("is damaged");
  let rest = await source.read(start, length);
  const files: DumpFile[] = [];
  while (rest.length > 0) {
    if (rest.length < entryBytes || rest.toString("latin1", 0, 4) !== "PK\x01\x02") throw invalid("is damaged");
    if ((rest.readUInt16LE(8) & 1) !== 0) throw invalid("is encrypted; unpack it first");
    const entry = rest;
    const nameEnd = entryBytes + entry.readUInt16LE(28);
    files.push({
      path: entry.toString("utf8", entryBytes, nameEnd).replaceAll("\\", "/"),
      size: entry.readUInt32LE(24),
      read: async (offset, bytes) => (await contentOf(source, entry)).subarray(offset, offset + bytes),
    });
    rest = rest.subarray(nameEnd + entry.readUInt16LE(30) + entry.readUInt16LE(32));
    if (files.length > count) break;
  }
  if (files.length !== count) throw invalid("is damaged");
  return files;
}

async function contentOf(source: TarSource, entry: Buffer): Promise<Buffer> {
  const method = entry.readUInt16LE(10);
  const packedSize = entry.readUInt32LE(20);
  const size = entry.readUInt32LE(24);
  const offset = entry.readUInt32LE(42);
  if (method !== methods.stored && method !== methods.deflated) throw invalid(`uses the compression method ${method}`);
  if (Math.max(size, packedSize) > fileBytesMax) throw invalid("has a member that is too large; unpack it first");
  const header = await source.read(offset, localHeaderBytes);
  if (header.length < localHeaderBytes) throw invalid("is damaged");
  const packed = await source.read(
    offset + localHeaderBytes + header.readUInt16LE(26) + header.readUInt16LE(28),
    packedSize,
  );
  const content = method === methods.stored ? packed : inflateRawSync(packed, { maxOutputLength: size + 1 });
  if (content.length !== size || crc32(content) !== entry.readUInt32LE(16)) throw invalid("is damaged");
  return content;
}

function invalid(what: string): AppError {
  return new AppError("cli.dump", `the zip archive ${what}`);
}
