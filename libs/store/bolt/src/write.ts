// Writes a file sequentially. The meta pages come first but must name the root page and the page count. So an upper
// bound of pages is computed from the number and size of the rows, the root page goes last, and unused pages stay free
// before it.
import { assert, emptyBytes } from "@keelson/base";
import { keyBytesMax as keyLimit, pageBytes, pageFillBytes } from "./limits.ts";
import { encodeMetas } from "./meta.ts";
import { type BoltRow, elementBytes, encodePage, headerBytes, pageKinds, type PageRow, pageCount } from "./page.ts";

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
  readonly content: Iterable<BoltRow | undefined>;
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
    new DataView(value.buffer).setBigUint64(0, BigInt(top), true);
    list.push({ key: bucket.name, value, page: 0, isBucket: true });
    next = end;
  }
  const free = new Uint8Array(pageFillBytes);
  for (let left = (root - next) * pageBytes; left > 0; left -= free.length) yield free.subarray(0, left);
  yield encodePage(root, pageKinds.leaf, list, rootBytes(buckets));
}

/** Writes the leaves, then the branches above them. Returns the root page and the next free page. */
function* writeTree(bucket: BucketToWrite, first: number): Generator<Uint8Array, { top: number; end: number }> {
  let next = first;
  let above: PageRow[] = [];
  const write = (kind: number, rows: readonly PageRow[], bytes: number): Uint8Array => {
    above.push({ key: rows[0]?.key ?? emptyBytes, value: emptyBytes, page: next, isBucket: false });
    const page = encodePage(next, kind, rows, bytes);
    next += page.length / pageBytes;
    return page;
  };
  const leaf = new PageRows();
  for (const row of bucket.content) {
    if (row === undefined) {
      yield emptyBytes;
      continue;
    }
    leaf.add({ key: row.key, value: row.value, page: 0, isBucket: false });
    if (!leaf.full) continue;
    yield write(pageKinds.leaf, leaf.rows, leaf.bytes);
    leaf.clear();
  }
  if (leaf.rows.length > 0 || above.length === 0) yield write(pageKinds.leaf, leaf.rows, leaf.bytes);
  while (above.length > 1) {
    const below = above;
    above = [];
    const branch = new PageRows();
    for (const row of below) {
      branch.add(row);
      if (!branch.full) continue;
      yield write(pageKinds.branch, branch.rows, branch.bytes);
      branch.clear();
    }
    if (branch.rows.length > 0) yield write(pageKinds.branch, branch.rows, branch.bytes);
  }
  return { top: above[0]?.page ?? first, end: next };
}

/** Rows collected for one page. */
class PageRows {
  rows: PageRow[] = [];
  bytes = 0;

  get full(): boolean {
    return this.bytes >= pageFillBytes;
  }

  add(row: PageRow): void {
    this.rows.push(row);
    this.bytes += elementBytes + row.key.length + row.value.length;
  }

  clear(): void {
    this.rows = [];
    this.bytes = 0;
  }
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
