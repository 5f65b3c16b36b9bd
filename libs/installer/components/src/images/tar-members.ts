// Lists the members of a tar file: ustar, with the long names and large sizes of pax and GNU tar.
import { posix } from "node:path";
import { tarMembersMax, tarNameBytesMax } from "./limits.ts";

export type TarMember =
  | { readonly kind: "file"; readonly offset: number; readonly size: number }
  | { readonly kind: "symlink"; readonly target: string };

export type TarSource = {
  readonly size: number;
  readonly read: (offset: number, length: number) => Promise<Buffer>;
};

const blockBytes = 512;

/** By normalized path; a later member replaces an earlier one. Undefined unless it is a complete tar file. */
export async function tarMembers({ size: total, read }: TarSource): Promise<Map<string, TarMember> | undefined> {
  const members = new Map<string, TarMember>();
  let extended = new Map<string, string>();
  for (let at = 0, count = 0; at < total; count++) {
    const header = await read(at, blockBytes);
    if (header.length < blockBytes || count === tarMembersMax) return undefined;
    if (header.every((byte) => byte === 0)) break;
    const type = header.toString("latin1", 156, 157);
    const isExtension = "xgLK".includes(type);
    const size = !isExtension && extended.has("size") ? Number(extended.get("size")) : numberAt(header, 124, 12);
    const offset = at + blockBytes;
    if (!hasChecksum(header) || !Number.isSafeInteger(size) || size < 0 || offset + size > total) return undefined;
    at = offset + Math.ceil(size / blockBytes) * blockBytes;
    if (isExtension) {
      if (size > tarNameBytesMax) return undefined;
      for (const [key, value] of extensions(type, await read(offset, size))) extended.set(key, value);
      continue;
    }
    const prefix = textAt(header, 257, 6) === "ustar" ? textAt(header, 345, 155) : "";
    const path = posix.join(extended.get("path") ?? posix.join(prefix, textAt(header, 0, 100)));
    const target = posix.join(posix.dirname(path), extended.get("linkpath") ?? textAt(header, 157, 100));
    if (type === "0" || type === "\0") members.set(path, { kind: "file", offset, size });
    if (type === "2") members.set(path, { kind: "symlink", target });
    extended = new Map();
  }
  return members;
}

/** What an extension header says of the next member, under pax's keys. */
function extensions(type: string, body: Buffer): readonly (readonly [string, string])[] {
  if (type === "g") return [];
  if (type !== "x") return [[type === "L" ? "path" : "linkpath", textAt(body, 0, body.length)]];
  const records = body.toString().matchAll(/^\d+ (path|linkpath|size)=(.*)$/gm);
  return [...records].map(([, key = "", value = ""]) => [key, value]);
}

/** The sum of the header's bytes, with spaces in place of the sum itself. */
function hasChecksum(header: Buffer): boolean {
  return header.reduce((sum, byte, i) => sum + (i >= 148 && i < 156 ? 0x20 : byte), 0) === numberAt(header, 148, 8);
}

/** Octal, or GNU's base 256 if the first bit is set. */
function numberAt(header: Buffer, offset: number, length: number): number {
  if (header[offset] !== 0x80) return Number(`0o0${textAt(header, offset, length).trim()}`);
  return header.subarray(offset + 1, offset + length).reduce((value, byte) => value * 256 + byte, 0);
}

function textAt(bytes: Buffer, offset: number, length: number): string {
  return bytes.toString("utf8", offset, offset + length).split("\0", 1)[0] ?? "";
}
