// Reproducible tar archives (POSIX.1-1988 "ustar"), without timestamps or owner names. An archive is a list of chunks,
// so that a 100 MB program is never copied.
import { assert } from "@keelson/base";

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

export function directory(path: string, mode = 0o755): TarEntry {
  return { path, mode, body: { kind: "directory" } };
}

export function link(path: string, target: string): TarEntry {
  return { path, mode: 0o777, body: { kind: "link", target } };
}

export function file(path: string, content: Uint8Array | string, mode = 0o644): TarEntry {
  const piece = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { path, mode, body: { kind: "file", pieces: [piece] } };
}

export function program(path: string, content: Uint8Array | string): TarEntry {
  return file(path, content, 0o755);
}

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

/** A path that is too long for the name field is split at a slash; the first part goes in the prefix field. */
function splitPath(path: string): { readonly prefix: string; readonly name: string } {
  if (Buffer.byteLength(path) <= nameBytesMax) return { prefix: "", name: path };
  const slashes = [...path.matchAll(/\/(?=.)/g)].map(({ index }) => index);
  const cut = slashes.find((at) => Buffer.byteLength(path.slice(at + 1)) <= nameBytesMax) ?? 0;
  return { prefix: path.slice(0, cut), name: cut === 0 ? path : path.slice(cut + 1) };
}

function header({ path, mode, body }: TarEntry): Uint8Array {
  const block = new Uint8Array(BLOCK);
  const text = (offset: number, length: number, value: string): void => {
    const bytes = new TextEncoder().encode(value);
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
  text(345, 155, prefix);
  octal(
    148,
    7,
    block.reduce((sum, byte) => sum + byte, 0),
  );
  return block;
}
