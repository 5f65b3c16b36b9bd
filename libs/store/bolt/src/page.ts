// A page: 16 bytes of header, then one element of 16 bytes per row, then what these point at. A page that needs more
// space continues into the following pages (`overflow`).
//
//   u64 id │ u16 kind │ u16 rows │ u32 overflow
//   leaf:   u32 flags │ u32 key offset │ u32 key length │ u32 length of the value, which follows the key
//   branch: u32 key offset │ u32 key length │ u64 id of the page whose rows begin with that key
import { compareBytes } from "@keelson/base";
import { damaged } from "./damaged.ts";
import { readU64, viewOf, writeU64 } from "./little-endian.ts";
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
  const view = viewOf(bytes);
  return {
    id: readU64(view, 0),
    kind: view.getUint16(8, true),
    rows: view.getUint16(10, true),
    overflow: view.getUint32(12, true),
  };
}

export interface BoltRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A value that is read only when its page is encoded, straight into that page. */
export interface LazyValue {
  readonly length: number;
  copyTo(out: Uint8Array, at: number): void;
}

export interface RowToWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | LazyValue;
}

/** The row of a leaf, as views of its page. */
export interface LeafRow extends BoltRow {
  readonly isBucket: boolean;
}

export function* leafRows(page: Uint8Array): Generator<LeafRow, void> {
  const view = viewOf(page);
  let before: Uint8Array | undefined;
  for (let element = headerBytes, end = elementsEnd(page); element < end; element += elementBytes) {
    const start = element + view.getUint32(element + 4, true);
    const middle = start + view.getUint32(element + 8, true);
    const valueEnd = middle + view.getUint32(element + 12, true);
    const key = keyAt(page, start, middle, before);
    if (valueEnd > page.length) throw damaged("a row extends beyond its page");
    before = key;
    yield { key, value: page.subarray(middle, valueEnd), isBucket: (view.getUint32(element, true) & bucketFlag) !== 0 };
  }
}

/** The pages below a branch. */
export function* childPages(page: Uint8Array): Generator<number, void> {
  const view = viewOf(page);
  let before: Uint8Array | undefined;
  for (let element = headerBytes, end = elementsEnd(page); element < end; element += elementBytes) {
    const start = element + view.getUint32(element, true);
    before = keyAt(page, start, start + view.getUint32(element + 4, true), before);
    yield readU64(view, element + 8);
  }
}

function elementsEnd(page: Uint8Array): number {
  const end = headerBytes + readHead(page).rows * elementBytes;
  if (end > page.length) throw damaged("a page has more rows than fit");
  return end;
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

/** A row to be written to a page. That of a branch has a `page`, and an empty value. */
export interface PageRow extends RowToWrite {
  readonly page?: number;
  readonly isBucket?: boolean;
}

export function encodePage(id: number, kind: number, rows: readonly PageRow[], rowBytes: number): Uint8Array {
  const pages = pageCount(rowBytes);
  const out = new Uint8Array(pages * pageBytes);
  const view = viewOf(out);
  writeU64(view, 0, id);
  view.setUint16(8, kind, true);
  view.setUint16(10, rows.length, true);
  view.setUint32(12, pages - 1, true);
  let element = headerBytes;
  let data = headerBytes + rows.length * elementBytes;
  for (const { key, value, page = 0, isBucket = false } of rows) {
    if (kind === pageKinds.leaf) {
      view.setUint32(element, isBucket ? bucketFlag : 0, true);
      view.setUint32(element + 4, data - element, true);
      view.setUint32(element + 8, key.length, true);
      view.setUint32(element + 12, value.length, true);
    } else {
      view.setUint32(element, data - element, true);
      view.setUint32(element + 4, key.length, true);
      writeU64(view, element + 8, page);
    }
    out.set(key, data);
    if (value instanceof Uint8Array) out.set(value, data + key.length);
    else value.copyTo(out, data + key.length);
    data += key.length + value.length;
    element += elementBytes;
  }
  return out;
}
