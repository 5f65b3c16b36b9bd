// A page: 16 bytes of header, then one element of 16 bytes per row, then what these point at. A page that needs more
// space continues into the following pages (`overflow`).
//
//   u64 id │ u16 kind │ u16 rows │ u32 overflow
//   leaf:   u32 flags │ u32 key offset │ u32 key length │ u32 length of the value, which follows the key
//   branch: u32 key offset │ u32 key length │ u64 id of the page whose rows begin with that key
import { compareBytes } from "@keelson/base";
import { damaged } from "./damaged.ts";
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from "./little-endian.ts";
import { pageBytes } from "./limits.ts";

export const headerBytes = 16;
export const elementBytes = 16;

export const pageKinds = { branch: 0x01, leaf: 0x02, meta: 0x04 } as const;

/** Flag of a leaf's row whose value is a bucket. */
const bucketFlag = 1;

export interface PageHead {
  readonly id: number;
  readonly kind: number;
  readonly rows: number;
  readonly overflow: number;
}

export function readHead(bytes: Uint8Array): PageHead {
  return { id: readU64(bytes, 0), kind: readU16(bytes, 8), rows: readU16(bytes, 10), overflow: readU32(bytes, 12) };
}

export interface BoltRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The row of a leaf, as views of its page. */
export interface LeafRow extends BoltRow {
  readonly isBucket: boolean;
}

export function* leafRows(page: Uint8Array): Generator<LeafRow, void> {
  const { rows } = readHead(page);
  let before: Uint8Array | undefined;
  for (let i = 0; i < rows; i++) {
    const element = headerBytes + i * elementBytes;
    const start = element + readU32(page, element + 4);
    const middle = start + readU32(page, element + 8);
    const end = middle + readU32(page, element + 12);
    const key = keyAt(page, start, middle, before);
    if (end > page.length) throw damaged("a row extends beyond its page");
    before = key;
    yield { key, value: page.subarray(middle, end), isBucket: (readU32(page, element) & bucketFlag) !== 0 };
  }
}

export interface BranchRow {
  readonly key: Uint8Array;
  readonly page: number;
}

export function* branchRows(page: Uint8Array): Generator<BranchRow, void> {
  const { rows } = readHead(page);
  let before: Uint8Array | undefined;
  for (let i = 0; i < rows; i++) {
    const element = headerBytes + i * elementBytes;
    const start = element + readU32(page, element);
    const key = keyAt(page, start, start + readU32(page, element + 4), before);
    before = key;
    yield { key, page: readU64(page, element + 8) };
  }
}

function keyAt(page: Uint8Array, start: number, end: number, before: Uint8Array | undefined): Uint8Array {
  if (end > page.length || start === end) throw damaged("a key is empty or outside its page");
  const key = page.subarray(start, end);
  if (before !== undefined && compareBytes(before, key) >= 0) throw damaged("keys are out of order");
  return key;
}

/** The number of pages, including overflow, that this many bytes of rows occupy. */
export function pageCount(rowBytes: number): number {
  return Math.ceil((headerBytes + rowBytes) / pageBytes);
}

/** A row to be written to a page. */
export interface PageRow {
  readonly key: Uint8Array;
  /** Leaf rows only. A branch row has `page` instead. */
  readonly value: Uint8Array;
  readonly page: number;
  readonly isBucket: boolean;
}

export function encodePage(id: number, kind: number, rows: readonly PageRow[], rowBytes: number): Uint8Array {
  const pages = pageCount(rowBytes);
  const out = new Uint8Array(pages * pageBytes);
  writeU64(out, 0, id);
  writeU16(out, 8, kind);
  writeU16(out, 10, rows.length);
  writeU32(out, 12, pages - 1);
  let element = headerBytes;
  let data = headerBytes + rows.length * elementBytes;
  for (const { key, value, page, isBucket } of rows) {
    if (kind === pageKinds.leaf) {
      writeU32(out, element, isBucket ? bucketFlag : 0);
      writeU32(out, element + 4, data - element);
      writeU32(out, element + 8, key.length);
      writeU32(out, element + 12, value.length);
    } else {
      writeU32(out, element, data - element);
      writeU32(out, element + 4, key.length);
      writeU64(out, element + 8, page);
    }
    out.set(key, data);
    out.set(value, data + key.length);
    data += key.length + value.length;
    element += elementBytes;
  }
  return out;
}
