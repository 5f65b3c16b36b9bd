// etcd's Range at one revision: limit, sort, filters, keys-only and count-only. A result consists of stored bytes, and
// comes in one slice for each step. An unfiltered page costs time in proportion to the page, not to the range.
import { compareBytes, emptyBytes, must } from "@keelson/base";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import type { KeyBounds } from "./contract.ts";
import { type PastView, storedAt } from "./history.ts";
import { KeySorter, type TieBreak } from "./key-sorter.ts";
import {
  copyOfKey,
  createRevisionOf,
  keyOf,
  modRevisionOf,
  valueSpan,
  versionOf,
  wholeLengthOf,
  withoutValue,
} from "./key-value-bytes.ts";
import { count, scan } from "./scan.ts";
import { StepMeter, type Steps } from "./steps.ts";

type UnusedField = "key" | "rangeEnd" | "revision" | "serializable";

/** The fields of etcd's request mean what they do there. */
export interface RangeQuery extends KeyBounds, Omit<etcdserverpb.RangeRequest, UnusedField> {
  /** Only the key `from`; `to` is ignored. */
  readonly single: boolean;
  readonly skipCount: boolean;
  /** Limits a range in key order; 0: no limit. At least one key is returned. */
  readonly maxBytes: number;
  /** Leaves large values unread: see `RangeResult.writeWhole`. */
  readonly references?: boolean;
}

/** Writes a key-value of `wholeLengthOf(kv)` bytes to `out[at]`. */
export type WriteWhole = (kv: Uint8Array, out: Uint8Array, at: number) => void;

export interface RangeResult {
  /** Encoded mvccpb.KeyValue. */
  readonly kvs: readonly Uint8Array[];
  readonly more: boolean;
  /** The number of keys in the range at that revision, regardless of limit and filters. */
  readonly count: number;
  /** The key of the last element of `kvs`. A stream continues after it. */
  readonly lastKey: Uint8Array | undefined;
  /** Set if the query asked for references, which `kvs` may then hold. Call it before the store changes. */
  readonly writeWhole?: WriteWhole;
}

/** What one step found, which may be no key. `more` and `count` are final only in the last slice. */
export interface RangeSlice extends RangeResult {
  readonly isLast: boolean;
}

const { NONE, DESCEND } = etcdserverpb.SortOrder;
const target = etcdserverpb.SortTarget;

/** Answers a query without a pause. */
export function runRange(view: PastView, query: RangeQuery): RangeResult {
  if (query.single) return runGet(view, query);
  const slices = [...rangeSlices(view, query)];
  const last = must(slices.at(-1), "a range has a last slice");
  const { lastKey } = slices.findLast(({ kvs }) => kvs.length > 0) ?? last;
  const result = { kvs: slices.flatMap(({ kvs }) => kvs), more: last.more, count: last.count, lastKey };
  return withWriter(view, query, result);
}

/** Answers a query in steps. The view's revision must stay readable until the last one. */
export function* rangeSlices(view: PastView, query: RangeQuery): Generator<RangeSlice, void> {
  if (query.single) return yield { ...runGet(view, query), isLast: true };
  const found: Found = { kvs: [], more: false, count: 0 };
  const encode = encoderOf(view, query);
  const slice = (isLast: boolean): RangeSlice => {
    const stored = found.kvs.splice(0);
    const last = stored.at(-1);
    const result = {
      kvs: stored.map(encode),
      more: found.more,
      count: found.count,
      lastKey: last && keyOf(last),
      isLast,
    };
    return withWriter(view, query, result);
  };
  for (const _ of find(view, query, found)) yield slice(false);
  yield slice(true);
}

/** The result so far. `kvs` has the stored key-values that were found since the last slice. */
interface Found {
  readonly kvs: Uint8Array[];
  more: boolean;
  count: number;
}

function* find(view: PastView, query: RangeQuery, found: Found): Steps {
  if (!query.skipCount) found.count = yield* count(view, query);
  if (query.countOnly) return;
  yield* query.sortTarget === target.KEY ? findInKeyOrder(view, query, found) : findSorted(view, query, found);
}

function findInKeyOrder(view: PastView, query: RangeQuery, found: Found): Steps {
  const limit = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
  const filters = isFiltered(query);
  let keys = 0;
  let bytes = 0;
  const visit = (kv: Uint8Array): boolean => {
    if (filters && !passes(kv, query)) return true;
    if (query.maxBytes > 0) bytes += wholeLengthOf(kv);
    found.more = keys >= limit || (query.maxBytes > 0 && bytes > query.maxBytes && keys > 0);
    if (found.more) return false;
    keys++;
    found.kvs.push(kv);
    return true;
  };
  return scan(view, query, { reverse: query.sortOrder === DESCEND, readsValues: !query.keysOnly, visit });
}

/** Collects the keys with their ranks, sorts them, and then reads each key again. Equal ranks stay in key order. */
function* findSorted(view: PastView, query: RangeQuery, found: Found): Steps {
  const { stepSize } = view.log;
  const meter = new StepMeter(stepSize);
  const direction = query.sortOrder === DESCEND ? -1 : 1;
  const byValue = query.sortTarget === target.VALUE;
  const sorter = new KeySorter(meter, byValue ? compareValues(view, direction) : undefined);
  const limit = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
  // As in etcd, a sort target without a sort order applies the limit first. One extra key determines `more`.
  let left = query.sortOrder === NONE && !isFiltered(query) ? limit + 1 : Number.POSITIVE_INFINITY;
  const visit = (kv: Uint8Array): boolean => {
    if (!passes(kv, query)) return true;
    sorter.add(copyOfKey(kv), direction * rankOf(view, kv, query.sortTarget));
    return --left > 0;
  };
  for (const _ of scan(view, query, { readsValues: byValue, visit })) {
    yield;
    if (sorter.size > 2 * limit + stepSize.rows) yield* sorter.keepFirst(limit + 1);
  }
  const order = yield* sorter.sort();
  found.more = order.length > limit;
  for (const number of order.subarray(0, limit)) {
    const kv = storedOf(view, sorter.key(number));
    found.kvs.push(kv);
    if (meter.add(1, query.keysOnly && !byValue ? 0 : wholeLengthOf(kv))) yield;
  }
}

/** This many bytes of a value are exact in a number. */
const rankedValueBytes = 6;

/** The number that a key-value is sorted by. For a value it stands for the first bytes, and a tie needs the rest. */
function rankOf(view: PastView, kv: Uint8Array, sortTarget: number): number {
  if (sortTarget === target.VALUE) {
    const value = valueOf(view, kv);
    let rank = 0;
    for (let i = 0; i < rankedValueBytes; i++) rank = rank * 256 + (value[i] ?? 0);
    return rank;
  }
  if (sortTarget === target.VERSION) return versionOf(kv);
  return sortTarget === target.CREATE ? createRevisionOf(kv) : modRevisionOf(kv);
}

function compareValues(view: PastView, direction: number): TieBreak {
  return (keyA, keyB) => {
    const a = valueOf(view, storedOf(view, keyA));
    const b = valueOf(view, storedOf(view, keyB));
    return { order: direction * compareBytes(a, b), bytes: a.length + b.length };
  };
}

function storedOf(view: PastView, key: Uint8Array): Uint8Array {
  return must(storedAt(view, key), "a key stays readable at a held revision");
}

function valueOf(view: PastView, stored: Uint8Array): Uint8Array {
  const kv = view.log.whole(stored);
  const { start, length } = valueSpan(kv);
  return kv.subarray(start, start + length);
}

function runGet(view: PastView, query: RangeQuery): RangeResult {
  const kv = storedAt(view, query.from);
  const keys = kv === undefined || query.skipCount ? 0 : 1;
  if (kv === undefined || query.countOnly || (isFiltered(query) && !passes(kv, query))) {
    return { kvs: [], more: false, count: keys, lastKey: undefined };
  }
  return withWriter(view, query, { kvs: [encoderOf(view, query)(kv)], more: false, count: keys, lastKey: query.from });
}

/** etcd 3.7 answers keys_only from an index without leases, unless it had to read the values to sort by them. */
function encoderOf({ log }: PastView, query: RangeQuery): (kv: Uint8Array) => Uint8Array {
  if (!query.keysOnly) return query.references === true ? (kv) => kv : log.whole;
  if (query.sortTarget !== target.VALUE) return withoutValue;
  return (kv) => mvccpb.KeyValue.encode({ ...mvccpb.KeyValue.decode(log.whole(kv)), value: emptyBytes });
}

function withWriter<Result extends RangeResult>({ log }: PastView, query: RangeQuery, result: Result): Result {
  if (query.references !== true) return result;
  return { ...result, writeWhole: log.writeWhole };
}

export function isFiltered(query: RangeQuery | etcdserverpb.RangeRequest): boolean {
  return (
    query.minModRevision !== 0 ||
    query.maxModRevision !== 0 ||
    query.minCreateRevision !== 0 ||
    query.maxCreateRevision !== 0
  );
}

function passes(kv: Uint8Array, query: RangeQuery): boolean {
  return (
    isWithin(modRevisionOf(kv), query.minModRevision, query.maxModRevision) &&
    isWithin(createRevisionOf(kv), query.minCreateRevision, query.maxCreateRevision)
  );
}

/** A bound of 0 is none. */
function isWithin(revision: number, min: number, max: number): boolean {
  return revision >= min && (max === 0 || revision <= max);
}
