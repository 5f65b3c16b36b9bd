// One table: lmdb's tree under layers of changes. A read checks the open layer, then the sealed layer that is being
// committed, then lmdb. The last committed layer stays as a cache until the next is sealed, because every write reads
// the key's previous value and clients tend to revisit their keys.
import type { Database, Transaction } from "lmdb";
import { assert, compareBytes, equalBytes } from "@keelson/base";
import type { OrderedTable, RangeOptions, TableEntry } from "@keelson/ports";
import { type Change, ChangeLayer, deleted } from "./change-layer.ts";
import { hashOf } from "./key-numbers.ts";
import { denseValueBytesMin, keyBytesMax } from "./limits.ts";
import { mergeChanges, presentEntries } from "./merged-range.ts";
import { nextWithoutKey, viewOf } from "./plain-bytes.ts";

type Store = Database<Uint8Array, Uint8Array>;

/** Totals over the open layers of all tables of a storage. */
export interface OpenChanges {
  /** Whether a write is running; tables change only then. */
  writing: boolean;
  /** The number of changes, counting repeated ones to a row. */
  count: number;
  rows: number;
  bytes: number;
  /** Those of `bytes` that are in values which fill their pages. */
  denseBytes: number;
}

export interface TreeStats {
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

export class LmdbTable implements OrderedTable {
  #store: Store;
  readonly #changes: OpenChanges;
  #open = new ChangeLayer({ cleared: false });
  /**
   * For undo: the open layer at the start of the current write, set at its first change. Clearing starts a new layer.
   */
  #found: ChangeLayer | undefined;
  #sealed: ChangeLayer | undefined;
  #committed: ChangeLayer | undefined;
  /** The last value read from lmdb in a write, cached because a transaction compares a key and then puts it. */
  #read: { readonly key: Uint8Array; readonly hash: number; readonly value: Uint8Array | undefined } | undefined;

  constructor(store: Store, changes: OpenChanges) {
    this.#store = store;
    this.#changes = changes;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (key.length === 0 || key.length > keyBytesMax) return undefined;
    const hash = hashOf(key);
    const value = this.#changed(key, hash);
    if (value !== undefined) return value === deleted ? undefined : value;
    if (!this.#changes.writing) return this.#store.get(key);
    if (this.#read?.hash !== hash || !equalBytes(this.#read.key, key))
      this.#read = { key, hash, value: this.#store.get(key) };
    return this.#read.value;
  }

  range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): Iterable<TableEntry> {
    const reverse = options.reverse === true;
    const limit = options.limit ?? Number.POSITIVE_INFINITY;
    const layers = [this.#sealed, this.#open].filter((layer): layer is ChangeLayer => layer?.isEmpty === false);
    let merged = this.#stored(from, to, { ...options, limit: layers.length === 0 ? limit : Number.POSITIVE_INFINITY });
    for (const layer of layers) {
      const changes = layer.range(from, to, reverse);
      merged = layer.cleared ? changes : mergeChanges(changes, merged, { reverse });
    }
    return presentEntries(merged, limit);
  }

  /** All rows as they are now. `transaction` may or may not have the sealed changes, which come out the same. */
  freeze(transaction: Transaction): Generator<TableEntry, void> {
    const changes = [...this.#changesIn(empty, undefined)];
    const stored = this.#isCleared ? [] : rowsIn(this.#store, transaction);
    return presentEntries(mergeChanges(changes, stored, { reverse: false }), Number.POSITIVE_INFINITY);
  }

  copyTo(key: Uint8Array, target: Uint8Array, at: number): number {
    if (key.length === 0 || key.length > keyBytesMax) return 0;
    const value = this.#changed(key, hashOf(key)) ?? viewOf(this.#store.getBinaryFast(key) ?? empty);
    target.set(value, at);
    return value.length;
  }

  count(from: Uint8Array, to: Uint8Array | undefined): number {
    if (to !== undefined && compareBytes(from, to) >= 0) return 0;
    const isCleared = this.#isCleared;
    let count = isCleared ? 0 : this.#store.getKeysCount(given(lowerBound(from), to));
    for (const [key, value] of this.#changesIn(from, to))
      count += Number(value !== deleted) - Number(!isCleared && this.#store.doesExist(key));
    return count;
  }

  /** Merges by hand, because the generators of `range` cost more than reading a row. */
  visit(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void {
    if (to?.length === 0) return;
    const changes = this.#changesIn(from, to)[Symbol.iterator]();
    let change = changes.next();
    if (change.done === true && !this.#isCleared)
      return visitValues(this.#store.getRange(given(lowerBound(from), to)), visitor);
    for (const { key, value } of this.#isCleared ? [] : this.#store.getRange(given(lowerBound(from), to))) {
      let order = 1;
      for (; change.done !== true && order !== 0; change = changes.next()) {
        order = compareBytes(change.value[0], key);
        if (order > 0) break;
        if (change.value[1] !== deleted && !visitor(change.value[1])) return;
      }
      if (order !== 0 && !visitor(value)) return;
    }
    for (; change.done !== true; change = changes.next())
      if (change.value[1] !== deleted && !visitor(change.value[1])) return;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= keyBytesMax, "a key has 1 to 1,900 bytes", { length: key.length });
    this.#beginChange();
    const before = this.#open.set(key, value);
    if (before === undefined) this.#changes.rows++;
    this.#changes.bytes += before === undefined ? key.length + value.length : value.length - before.length;
    this.#changes.denseBytes += denseBytesOf(value) - denseBytesOf(before ?? empty);
  }

  delete(key: Uint8Array): void {
    if (key.length > 0 && key.length <= keyBytesMax) this.put(key, deleted);
  }

  clear(): void {
    this.#beginChange();
    this.#open = new ChangeLayer({ cleared: true });
  }

  /** Keeps or rolls back the changes of the write. */
  endWrite(succeeded: boolean): void {
    this.#read = undefined;
    if (this.#found === undefined) return;
    if (succeeded) this.#open.keep();
    else {
      this.#open = this.#found;
      this.#open.undo();
    }
    this.#found = undefined;
  }

  /** Seals the changes so far for a commit; the next change starts a new layer. */
  seal(): void {
    this.#committed = undefined;
    if (this.#open.isEmpty) return;
    this.#sealed = this.#open;
    this.#open = new ChangeLayer({ cleared: false });
  }

  /** Takes the sealed changes back, because their commit cannot begin. */
  unseal(): void {
    const sealed = this.#sealed;
    this.#sealed = undefined;
    if (sealed === undefined || this.#open.cleared) return;
    const joined = new ChangeLayer({ cleared: sealed.cleared });
    for (const layer of [sealed, this.#open])
      for (const [key, value] of layer.range(empty, undefined, false)) joined.set(key, value);
    joined.keep();
    this.#open = joined;
  }

  /** Adds the sealed changes to lmdb's current batch. */
  enqueue(): void {
    const sealed = this.#sealed;
    if (sealed === undefined) return;
    if (sealed.cleared) ignoreRejection(this.#store.clearAsync());
    let last: Promise<boolean> | undefined;
    // In order, so that lmdb finds a page again while it is in the processor's cache.
    for (const [key, value] of sealed.range(empty, undefined, false)) {
      const written = value === deleted ? this.#store.remove(key) : this.#store.put(key, value);
      if (written !== last) ignoreRejection(written); // a batch gives the same promise for all of its rows
      last = written;
    }
  }

  /** lmdb has the sealed changes now. */
  committed(): void {
    this.#committed = this.#sealed;
    this.#sealed = undefined;
  }

  /** Continues on a copy of the tree with the same contents. */
  moveTo(store: Store): void {
    this.#store = store;
  }

  stats(): TreeStats {
    return this.#store.getStats() as TreeStats;
  }

  /** What the layers have for the key. */
  #changed(key: Uint8Array, hash: number): Uint8Array | undefined {
    return this.#open.get(key, hash) ?? (this.#sealed ?? this.#committed)?.get(key, hash);
  }

  /** True when the layers hide all of lmdb's rows. */
  get #isCleared(): boolean {
    return this.#open.cleared || this.#sealed?.cleared === true;
  }

  /** The changes that lmdb does not have yet, deletions included. */
  #changesIn(from: Uint8Array, to: Uint8Array | undefined): Iterable<Change> {
    const open = this.#open.isEmpty ? [] : this.#open.range(from, to, false);
    if (this.#sealed === undefined || this.#open.cleared) return open;
    return mergeChanges(open, this.#sealed.range(from, to, false), { reverse: false });
  }

  #beginChange(): void {
    assert(this.#changes.writing, "tables change only inside write");
    this.#changes.count++;
    this.#found ??= this.#open;
  }

  *#stored(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions): Generator<Change, void> {
    const lower = lowerBound(from);
    if (to?.length === 0) return;
    const bounds =
      options.reverse === true
        ? { reverse: true, exclusiveStart: true, inclusiveEnd: true, ...given(to, lower) }
        : given(lower, to);
    const limit = options.limit !== undefined && Number.isFinite(options.limit) ? { limit: options.limit } : {};
    if (options.keysOnly === true) {
      for (const key of this.#store.getKeys({ ...bounds, ...limit })) yield [key, empty];
    } else {
      for (const { key, value } of this.#store.getRange({ ...bounds, ...limit })) yield [key, value];
    }
  }
}

const empty = new Uint8Array(0);
/** The smallest possible key. */
const firstKey = new Uint8Array([0]);

function* rowsIn(store: Store, transaction: Transaction): Generator<Change, void> {
  for (const { key, value } of store.getRange({ start: firstKey, transaction })) yield [key, value];
}

function visitValues(range: Iterable<TableEntry>, visitor: (value: Uint8Array) => boolean): void {
  const rows = range[Symbol.iterator]();
  try {
    for (let row = nextWithoutKey(rows); row.done !== true && visitor(row.value.value);) row = nextWithoutKey(rows);
  } finally {
    rows.return?.();
  }
}

function denseBytesOf({ length }: Uint8Array): number {
  return length < denseValueBytesMin ? 0 : length;
}

/** Always pass a start key, because lmdb-js's default depends on the key encoding. */
function lowerBound(from: Uint8Array): Uint8Array {
  return from.length === 0 ? firstKey : from;
}

function given(start: Uint8Array | undefined, end: Uint8Array | undefined): { start?: Uint8Array; end?: Uint8Array } {
  return { ...(start === undefined ? {} : { start }), ...(end === undefined ? {} : { end }) };
}

/** Ignores a row's promise; failures are reported for the whole batch. */
function ignoreRejection(written: Promise<unknown>): void {
  written.catch(() => {});
}
