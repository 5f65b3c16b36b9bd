// Lists the members of a tar file: ustar, with the long names and large sizes of pax and GNU tar. The caller does the reading.
import { text } from "./bytes.ts";
import { joinPaths } from "./join-paths.ts";

export type TarMember =
  | { readonly kind: "file"; readonly offset: number; readonly size: number }
  | { readonly kind: "symlink"; readonly target: string }
  | { readonly kind: "directory" };

export type TarRead = { readonly offset: number; readonly length: number };
export type TarLimits = { readonly membersMax: number; readonly nameBytesMax: number };

const blockBytes = 512;

/**
 * Yields each range that it needs of an archive of `total` bytes, and is resumed with those bytes. Returns the members
 * by normalized path, of which a later one replaces an earlier one, or undefined unless it is a complete tar file.
 */
export function* scanTar(
  total: number,
  limits: TarLimits,
): Generator<TarRead, Map<string, TarMember> | undefined, Uint8Array> {
  const members = new Map<string, TarMember>();
  let extended = new Map<string, string>();
  for (let at = 0, count = 0; at < total; count++) {
    const header = yield { offset: at, length: blockBytes };
    if (header.length < blockBytes || count === limits.membersMax) return undefined;
    if (header.every((byte) => byte === 0)) break;
    const type = String.fromCharCode(header[156] ?? 0);
    const isExtension = "xgLK".includes(type);
    const size = !isExtension && extended.has("size") ? Number(extended.get("size")) : numberAt(header, 124, 12);
    const offset = at + blockBytes;
    if (!hasChecksum(header) || !Number.isSafeInteger(size) || size < 0 || offset + size > total) return undefined;
    at = offset + Math.ceil(size / blockBytes) * blockBytes;
    if (isExtension) {
      if (size > limits.nameBytesMax) return undefined;
      for (const [key, value] of extensions(type, yield { offset, length: size })) extended.set(key, value);
      continue;
    }
    const prefix = textAt(header, 257, 6) === "ustar" ? textAt(header, 345, 155) : "";
    const path = joinPaths(extended.get("path") ?? joinPaths(prefix, textAt(header, 0, 100)));
    const target = joinPaths(path, "..", extended.get("linkpath") ?? textAt(header, 157, 100));
    if (type === "0" || type === "\0") members.set(path, { kind: "file", offset, size });
    if (type === "2") members.set(path, { kind: "symlink", target });
    if (type === "5") members.set(path, { kind: "directory" });
    extended = new Map();
  }
  return members;
}

/** What an extension header says of the next member, under pax's keys. */
function extensions(type: string, body: Uint8Array): readonly (readonly [string, string])[] {
  if (type === "g") return [];
  if (type !== "x") return [[type === "L" ? "path" : "linkpath", textAt(body, 0, body.length)]];
  const records = text(body).matchAll(/^\d+ (path|linkpath|size)=(.*)$/gm);
  return [...records].map(([, key = "", value = ""]) => [key, value]);
}

/** The sum of the header's bytes, with spaces in place of the sum itself. */
function hasChecksum(header: Uint8Array): boolean {
  return header.reduce((sum, byte, i) => sum + (i >= 148 && i < 156 ? 0x20 : byte), 0) === numberAt(header, 148, 8);
}

/** Octal, or GNU's base 256 if the first bit is set. */
function numberAt(header: Uint8Array, offset: number, length: number): number {
  if (header[offset] !== 0x80) return Number(`0o0${textAt(header, offset, length).trim()}`);
  return header.subarray(offset + 1, offset + length).reduce((value, byte) => value * 256 + byte, 0);
}

function textAt(bytes: Uint8Array, offset: number, length: number): string {
  return text(bytes.subarray(offset, offset + length)).split("\0", 1)[0] ?? "";
}
