// Reads a file without doing I/O: a generator yields byte ranges and the caller supplies them (`BoltReading`). A
// corrupt file throws AppError `bolt.damaged`. No file can make the reader loop forever or use more memory than its
// largest page.
import { damaged } from "./damaged.ts";
import { pageBytesMin, treeDepthMax } from "./limits.ts";
import { type Meta, metaBytes, readMeta } from "./meta.ts";
import { type BoltRow, childPages, headerBytes, type LeafRow, leafRows, pageKinds, readHead } from "./page.ts";
import { readU64, viewOf } from "./little-endian.ts";

/** The byte range that the reader needs next. */
export interface Wanted {
  readonly offset: number;
  readonly length: number;
}

/** Pass the requested range to `next(bytes)`. It may be shorter only at the end of the file. */
export type BoltReading<T> = Generator<Wanted, T, Uint8Array>;

export interface BoltBucket {
  readonly name: Uint8Array;
  /** The id of the bucket's root page, or the page itself for an inline bucket. */
  readonly top: number | Uint8Array;
}

export interface BoltFile {
  readonly meta: Meta;
  /** The size of the database, excluding any trailing data. */
  readonly bytes: number;
  /** In the order of their names. */
  readonly buckets: readonly BoltBucket[];
}

/** Opens a file of `size` bytes. */
export function* openBolt(size: number): BoltReading<BoltFile> {
  const meta = yield* findMeta(size);
  const bytes = meta.pages * meta.pageBytes;
  if (bytes > size) throw damaged(`it should have ${bytes} bytes, but has only ${size}`);
  const buckets: BoltBucket[] = [];
  yield* walk({ meta, left: meta.pages }, meta.root, 1, (rows) => {
    for (const { key, value, isBucket } of rows) {
      if (!isBucket || value.length < headerBytes) throw damaged("its root bucket holds an entry that is not a bucket");
      const page = readU64(viewOf(value), 0);
      buckets.push({ name: key.slice(), top: page === 0 ? value.slice(headerBytes) : page });
    }
  });
  return { meta, bytes, buckets };
}

/** Gives the rows of a bucket to `visit`, page by page in the order of the keys; the bytes are views of the page. */
export function* readBucket(
  { meta }: BoltFile,
  { top }: BoltBucket,
  visit: (rows: Iterable<BoltRow>) => void,
): BoltReading<void> {
  if (typeof top === "number") yield* walk({ meta, left: meta.pages }, top, 1, (rows) => visit(plain(rows)));
  else if (top.length < headerBytes) throw damaged("an inline bucket is truncated");
  else visit(plain(leafRows(top)));
}

function* plain(rows: Iterable<LeafRow>): Generator<BoltRow, void> {
  for (const row of rows) {
    if (row.isBucket) throw damaged("nested buckets are not supported");
    yield row;
  }
}

interface Walk {
  readonly meta: Meta;
  /** The remaining page budget, which ends the walk of a cyclic tree. */
  left: number;
}

function* walk(state: Walk, id: number, depth: number, visit: (rows: Iterable<LeafRow>) => void): BoltReading<void> {
  const { pageBytes, pages } = state.meta;
  if (depth > treeDepthMax || state.left-- <= 0) throw damaged("its pages form a cycle");
  if (id < 2 || id >= pages) throw damaged(`it has no page ${id}`);
  const offset = id * pageBytes;
  let page = yield { offset, length: pageBytes };
  if (page.length < pageBytes) throw damaged(`page ${id} is truncated`);
  const head = readHead(page);
  if (head.id !== id) throw damaged(`page ${id} has the id ${head.id}`);
  if (head.overflow > 0) {
    const length = (1 + head.overflow) * pageBytes;
    if (id + head.overflow >= pages) throw damaged(`page ${id} is longer than the file`);
    page = yield { offset, length };
    if (page.length < length) throw damaged(`page ${id} is truncated`);
  }
  if (head.kind === pageKinds.leaf) visit(leafRows(page));
  else if (head.kind === pageKinds.branch)
    for (const child of childPages(page)) yield* walk(state, child, depth + 1, visit);
  else throw damaged(`page ${id} is of kind ${head.kind}`);
}

/** The second meta page's offset is the page size. If the first page is invalid, every possible size is tried. */
function* findMeta(size: number): BoltReading<Meta> {
  const first = readMeta(yield { offset: 0, length: metaBytes });
  let second: Meta | undefined;
  const offsets = first === undefined ? possibleSizes(size) : [first.pageBytes];
  for (const offset of offsets) {
    second = readMeta(yield { offset, length: metaBytes });
    if (second?.pageBytes === offset) break;
    second = undefined;
  }
  const latest = second !== undefined && second.transaction > (first?.transaction ?? -1) ? second : first;
  if (latest === undefined) throw damaged("both meta pages are invalid");
  return latest;
}

function possibleSizes(size: number): readonly number[] {
  const sizes: number[] = [];
  for (let bytes = pageBytesMin; bytes < size && sizes.length < 15; bytes *= 2) sizes.push(bytes);
  return sizes;
}
