// Reproducible tar archives (POSIX.1-1988 "ustar"), without timestamps or owner names. An archive is a list of chunks,
// so that a 100 MB program is never copied.
import { assert } from "./assert.ts";
import { utf8 } from "./bytes.ts";

export type TarEntry = {
  /** Without leading slash; directories without trailing one. */
  readonly path: string;
  /** Permission bits. */
  readonly mode: number;
  readonly body:
    | { readonly kind: "file"; readonly pieces: readonly Uint8Array[] }
    | { readonly kind: "link"; readonly target: string }
    | { readonly kind: "directory" };
};

const BLOCK = 512;
const typeFlags = { file: "0", link: "2", directory: "5" } as const;

/** The archive's bytes, in pieces. */
export function tar(entries: readonly TarEntry[]): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (const entry of entries) {
    pieces.push(header(entry));
    if (entry.body.kind !== "file") continue;
    const size = sizeOf(entry.body.pieces);
    pieces.push(...entry.body.pieces, new Uint8Array((BLOCK - (size % BLOCK)) % BLOCK));
  }
  pieces.push(new Uint8Array(2 * BLOCK)); // two empty blocks end an archive
  return pieces;
}

export function sizeOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

const nameBytesMax = 100;
const prefixBytesMax = 155;

/** A path that is too long for the name field is split at a slash; the first part goes in the prefix field. */
function splitPath(path: string): { readonly prefix: string; readonly name: string } {
  if (utf8(path).length <= nameBytesMax) return { prefix: "", name: path };
  const slashes = [...path.matchAll(/\/(?=.)/g)].map(({ index }) => index);
  const cut = slashes.find((at) => utf8(path.slice(at + 1)).length <= nameBytesMax) ?? 0;
  return { prefix: path.slice(0, cut), name: cut === 0 ? path : path.slice(cut + 1) };
}

/** Whether a header has room for the path, also if it is that of a directory. */
export function fitsTarHeader(path: string): boolean {
  return [path, `${path}/`]
    .map(splitPath)
    .every(({ prefix, name }) => utf8(name).length <= nameBytesMax && utf8(prefix).length <= prefixBytesMax);
}

function header({ path, mode, body }: TarEntry): Uint8Array {
  const block = new Uint8Array(BLOCK);
  const text = (offset: number, length: number, value: string): void => {
    const bytes = utf8(value);
    assert(bytes.length <= length, "the value fits its tar header field", { path, value, length });
    block.set(bytes, offset);
  };
  const octal = (offset: number, length: number, value: number): void =>
    text(offset, length, `${value.toString(8).padStart(length - 1, "0")}\0`);

  const { prefix, name } = splitPath(body.kind === "directory" ? `${path}/` : path);
  text(0, nameBytesMax, name);
  octal(100, 8, mode);
  octal(108, 8, 0); // owner: root
  octal(116, 8, 0); // group: root
  octal(124, 12, body.kind === "file" ? sizeOf(body.pieces) : 0);
  octal(136, 12, 0); // mtime: 1970, so that the same content gives the same digest
  text(148, 8, " ".repeat(8)); // the checksum counts itself as blanks
  text(156, 1, typeFlags[body.kind]);
  if (body.kind === "link") text(157, 100, body.target);
  text(257, 8, "ustar\x0000");
  text(345, prefixBytesMax, prefix);
  octal(
    148,
    7,
    block.reduce((sum, byte) => sum + byte, 0),
  );
  return block;
}
