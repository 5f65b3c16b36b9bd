// Writes a file sequentially. The meta pages come first but must name the root page and the page count. So an upper
// bound of pages is computed from the number and size of the rows, the root page goes last, and unused pages stay free
// before it.
import { assert, emptyBytes } from "@keelson/base";
import { keyBytesMax as keyLimit, pageBytes, pageFillBytes } from "./limits.ts";
import { viewOf, writeU64 } from "./little-endian.ts";
import { encodeMetas } from "./meta.ts";
import { elementBytes, encodePage, headerBytes, pageKinds, type PageRow, pageCount, type RowToWrite } from "./page.ts";

/** What must be known about a bucket before writing starts. */
export interface BucketSize {
  readonly name: Uint8Array;
  readonly rows: number;
  /** The total size of keys and values. */
  readonly bytes: number;
  readonly keyBytesMax: number;
}

export interface BucketToWrite extends BucketSize {
  /** The rows in key order. `undefined` produces an empty chunk, so that the caller can yield to the event loop. */
  readonly content: Iterable<RowToWrite | void>;
}

/** The exact size of the file. */
export function boltFileBytes(buckets: readonly BucketSize[]): number {
  return (rootPageId(buckets) + pageCount(rootBytes(buckets))) * pageBytes;
}

/** The bytes of a file with these buckets, which are in the order of their names. */
export function* writeBolt(buckets: readonly BucketToWrite[]): Generator<Uint8Array, void> {
  const root = rootPageId(buckets);
  yield encodeMetas({ root, pages: boltFileBytes(buckets) / pageBytes });
  let next = 2;
  const list: PageRow[] = [];
  for (const bucket of buckets) {
    const bound = next + pageCountBound(bucket);
    const { top, end } = yield* writeTree(bucket, next);
    assert(end <= bound, "a bucket has no more rows than declared", { end, bound });
    const value = new Uint8Array(16);
    writeU64(viewOf(value), 0, top);
    list.push({ key: bucket.name, value, isBucket: true });
    next = end;
  }
  const free = new Uint8Array(pageFillBytes);
  for (let left = (root - next) * pageBytes; left > 0; left -= free.length) yield free.subarray(0, left);
  yield encodePage(root, pageKinds.leaf, list, rootBytes(buckets));
}

/** Writes the leaves, then the branches above them. Returns the root page and the next free page. */
function* writeTree(bucket: BucketToWrite, first: number): Generator<Uint8Array, { top: number; end: number }> {
  let level = yield* writeLevel(pageKinds.leaf, bucket.content, first);
  while (level.above.length > 1) level = yield* writeLevel(pageKinds.branch, level.above, level.end);
  return { top: level.above[0]?.page ?? first, end: level.end };
}

/** Writes rows to at least one page, from the page `first` on. Returns a row for each page, and the next free page. */
function* writeLevel(
  kind: number,
  content: Iterable<PageRow | void>,
  first: number,
): Generator<Uint8Array, { above: readonly PageRow[]; end: number }> {
  const above: PageRow[] = [];
  const rows: PageRow[] = [];
  let bytes = 0;
  let end = first;
  const closePage = (): Uint8Array => {
    above.push({ key: rows[0]?.key ?? emptyBytes, value: emptyBytes, page: end });
    const page = encodePage(end, kind, rows.splice(0), bytes);
    end += page.length / pageBytes;
    bytes = 0;
    return page;
  };
  for (const row of content) {
    if (row === undefined) {
      yield emptyBytes;
      continue;
    }
    rows.push(row);
    bytes += elementBytes + row.key.length + row.value.length;
    if (bytes >= pageFillBytes) yield closePage();
  }
  if (rows.length > 0 || above.length === 0) yield closePage();
  return { above, end };
}

function rootPageId(buckets: readonly BucketSize[]): number {
  return buckets.reduce((id, bucket) => id + pageCountBound(bucket), 2);
}

function rootBytes(buckets: readonly BucketSize[]): number {
  return buckets.reduce((bytes, { name }) => bytes + elementBytes + name.length + 16, 0);
}

/** An upper bound of the pages that a bucket's tree needs, however its rows are distributed. */
function pageCountBound({ rows, bytes, keyBytesMax }: BucketSize): number {
  assert(keyBytesMax <= keyLimit, "several keys fit on a branch", { keyBytesMax });
  let total = 0;
  let level = rows * elementBytes + bytes;
  for (;;) {
    const pages = Math.floor(level / pageFillBytes) + 1;
    total += Math.floor((level + pages * headerBytes) / pageBytes) + pages;
    if (pages === 1) return total;
    level = pages * (elementBytes + keyBytesMax);
  }
}
