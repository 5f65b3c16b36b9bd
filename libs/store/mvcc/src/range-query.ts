// etcd's Range over one view of the store: limit, sort, filters, keys-only and count-only. A result consists of stored
// bytes, which are decoded only for sorting or filtering. An unfiltered page costs time in proportion to the page, not
// to the range.
import { assert, compareBytes, emptyBytes, must } from "@keelson/base";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { keyOf, wholeLengthOf, withoutValue } from "./key-value-bytes.ts";

export interface RangeQuery {
  readonly from: Uint8Array;
  /** Undefined: no upper end. */
  readonly to: Uint8Array | undefined;
  /** Only the key `from`; `to` is ignored. */
  readonly single: boolean;
  /** 0: no limit. */
  readonly limit: number;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
  readonly skipCount: boolean;
  /** 0: no limit. At least one key is returned. */
  readonly maxBytes: number;
  /** Leaves large values unread: see `RangeResult.writeWhole`. */
  readonly references?: boolean;
}

/** Writes a key-value of `wholeLengthOf(kv)` bytes to `out[at]`. */
export type WriteWhole = (kv: Uint8Array, out: Uint8Array, at: number) => void;

export interface RangeResult {
  readonly kvs: readonly Uint8Array[];
  readonly more: boolean;
  readonly count: number;
  readonly lastKey: Uint8Array | undefined;
  /** Set if the query asked for references, which `kvs` may then hold. Call it before the store changes. */
  readonly writeWhole?: WriteWhole;
}

/** What a query reads from: stored key-values of a range in key order or backwards, and a count. */
export interface RangeSource {
  /** Resolves a reference. Only the key-values that a result needs are resolved. */
  readonly whole: (stored: Uint8Array) => Uint8Array;
  /** Calls `visitor` until it returns false. */
  scan(range: Pick<RangeQuery, "from" | "to">, reverse: boolean, visitor: (kv: Uint8Array) => boolean): void;
  get(key: Uint8Array): Uint8Array | undefined;
  count(from: Uint8Array, to: Uint8Array | undefined): number;
}

const { NONE, ASCEND, DESCEND } = etcdserverpb.SortOrder;
const target = etcdserverpb.SortTarget;

export function runRange(source: RangeSource, query: RangeQuery): RangeResult {
  if (query.single) return runGet(source, query);
  const count = query.skipCount ? 0 : source.count(query.from, query.to);
  if (query.countOnly) return { kvs: [], more: false, count, lastKey: undefined };
  const page =
    isFiltered(query) || query.sortTarget !== target.KEY ? decodedPage(source, query) : directPage(source, query);
  const kvs = page.kvs.map(encoderOf(source, query));
  const last = page.kvs.at(-1);
  return { kvs, more: page.more, count, lastKey: last === undefined ? undefined : keyOf(last) };
}

/** etcd 3.7 answers keys_only from an index without leases, unless it had to read the values to sort by them. */
function encoderOf({ whole }: RangeSource, query: RangeQuery): (kv: Uint8Array) => Uint8Array {
  if (!query.keysOnly) return query.references === true ? (kv) => kv : whole;
  if (query.sortTarget !== target.VALUE) return withoutValue;
  return (kv) => mvccpb.KeyValue.encode({ ...mvccpb.KeyValue.decode(whole(kv)), value: emptyBytes });
}

function runGet(source: RangeSource, query: RangeQuery): RangeResult {
  const kv = source.get(query.from);
  const count = kv === undefined || query.skipCount ? 0 : 1;
  const isHidden = kv !== undefined && isFiltered(query) && !passes(mvccpb.KeyValue.decode(withoutValue(kv)), query);
  if (kv === undefined || query.countOnly || isHidden) {
    return { kvs: [], more: false, count, lastKey: undefined };
  }
  return { kvs: [encoderOf(source, query)(kv)], more: false, count, lastKey: query.from };
}

function isFiltered(query: RangeQuery): boolean {
  return (
    query.minModRevision !== 0 ||
    query.maxModRevision !== 0 ||
    query.minCreateRevision !== 0 ||
    query.maxCreateRevision !== 0
  );
}

type Page = { readonly kvs: Uint8Array[]; readonly more: boolean };

function directPage(source: RangeSource, query: RangeQuery): Page {
  const kvs: Uint8Array[] = [];
  const limit = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
  let bytes = 0;
  let more = false;
  source.scan(query, query.sortOrder === DESCEND, (kv) => {
    bytes += wholeLengthOf(kv);
    more = kvs.length >= limit || (query.maxBytes > 0 && bytes > query.maxBytes && kvs.length > 0);
    if (!more) kvs.push(kv);
    return !more;
  });
  return { kvs, more };
}

type Row = { readonly bytes: Uint8Array; readonly kv: mvccpb.KeyValue };

function decodedPage(source: RangeSource, query: RangeQuery): Page {
  const rows: Row[] = [];
  const limit = scanLimit(query);
  const byValue = query.sortTarget === target.VALUE;
  source.scan(query, false, (stored) => {
    const bytes = byValue ? source.whole(stored) : stored;
    const kv = mvccpb.KeyValue.decode(byValue ? bytes : withoutValue(bytes));
    if (passes(kv, query)) rows.push({ bytes, kv });
    return rows.length < limit;
  });
  const order = query.sortOrder === NONE && query.sortTarget !== target.KEY ? ASCEND : query.sortOrder;
  if (order !== NONE) {
    const compare = comparatorOf(query.sortTarget);
    rows.sort((a, b) => (order === DESCEND ? compare(b.kv, a.kv) : compare(a.kv, b.kv)));
  }
  const more = query.limit > 0 && rows.length > query.limit;
  const kept = more ? rows.slice(0, query.limit) : rows;
  return { kvs: kept.map((row) => row.bytes), more };
}

/**
 * How many rows to read before sorting. As in etcd, a sort target without a sort order applies the limit first. One
 * extra row is read to determine `more`.
 */
function scanLimit(query: RangeQuery): number {
  return query.sortOrder === NONE && query.limit > 0 && !isFiltered(query) ? query.limit + 1 : Number.POSITIVE_INFINITY;
}

function passes(kv: mvccpb.KeyValue, query: RangeQuery): boolean {
  if (query.minModRevision !== 0 && kv.modRevision < query.minModRevision) return false;
  if (query.maxModRevision !== 0 && kv.modRevision > query.maxModRevision) return false;
  if (query.minCreateRevision !== 0 && kv.createRevision < query.minCreateRevision) return false;
  return query.maxCreateRevision === 0 || kv.createRevision <= query.maxCreateRevision;
}

type Compare = (a: mvccpb.KeyValue, b: mvccpb.KeyValue) => number;

const comparators: ReadonlyMap<number, Compare> = new Map<number, Compare>([
  [target.KEY, (a, b) => compareBytes(a.key, b.key)],
  [target.VERSION, (a, b) => a.version - b.version],
  [target.CREATE, (a, b) => a.createRevision - b.createRevision],
  [target.MOD, (a, b) => a.modRevision - b.modRevision],
  [target.VALUE, (a, b) => compareBytes(a.value, b.value)],
]);

function comparatorOf(sortTarget: number): Compare {
  assert(comparators.has(sortTarget), "the sort target was checked", { sortTarget });
  return must(comparators.get(sortTarget), "the sort target was checked");
}
