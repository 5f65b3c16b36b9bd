// One table: its stored tree under layers of changes. A read checks the open layer, then the sealed layer that is being
// committed, then the tree. The last committed layer stays as a cache until the next is sealed, because every write reads
// the key's previous value and clients tend to revisit their keys.
import { assert, compareBytes, equalBytes } from "@keelson/base";
import type { OrderedTable, RangeOptions, TableEntry } from "@keelson/ports";
import { type Change, ChangeLayer, deleted } from "./change-layer.ts";
import type { CheckedDatabase } from "./checked-database.ts";
import { openTree, type Tree } from "./environment.ts";
import { hashOf } from "./key-numbers.ts";
import { denseValueBytesMin, keyBytesMax, summedRowsPerStep } from "./limits.ts";
import { mergeChanges, presentEntries } from "./merged-range.ts";
import { checksumOfRow } from "./pages/row-checksum.ts";
import type { StoredTree } from "./pages/stored-tree.ts";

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

type Read = { readonly key: Uint8Array; readonly hash: number; readonly value: Uint8Array | undefined };

export class LmdbTable implements OrderedTable {
  readonly #name: string;
  #writer: Tree;
  #stored: StoredTree;
  readonly #changes: OpenChanges;
  #open = new ChangeLayer({ cleared: false });
  /**
   * For undo: the open layer at the start of the current write, set at its first change. Clearing starts a new layer.
   */
  #found: ChangeLayer | undefined;
  #sealed: ChangeLayer | undefined;
  #committed: ChangeLayer | undefined;
  /** The last value that a write has read from below the open layer. A put reads its key first, and a compare before that. */
  #read: Read | undefined;

  constructor(name: string, database: CheckedDatabase, changes: OpenChanges) {
    this.#name = name;
    this.#writer = openTree(database.root, name);
    this.#stored = database.tree(name);
    this.#changes = changes;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (key.length === 0 || key.length > keyBytesMax) return undefined;
    const hash = hashOf(key);
    const value = this.#open.get(key, hash);
    if (value !== undefined) return value === deleted ? undefined : value;
    if (!this.#changes.writing) return this.#below(key, hash);
    return (this.#lastRead(key, hash) ?? (this.#read = { key, hash, value: this.#below(key, hash) })).value;
  }

  range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): Iterable<TableEntry> {
    const reverse = options.reverse === true;
    const limit = options.limit ?? Number.POSITIVE_INFINITY;
    const layers = [this.#sealed, this.#open].filter((layer): layer is ChangeLayer => layer?.isEmpty === false);
    let merged = this.#stored.rows({ from, to, reverse }, { keysOnly: options.keysOnly === true });
    for (const layer of layers) {
      const changes = layer.range(from, to, reverse);
      merged = layer.cleared ? changes : mergeChanges(changes, merged, { reverse });
    }
    return presentEntries(merged, limit);
  }

  /** All rows as they are now. The database's last commit must be held while they are read. */
  freeze(): Generator<TableEntry, void> {
    const changes = [...this.#changesIn(empty, undefined)];
    const stored = this.#isCleared ? [] : this.#stored.rows();
    return presentEntries(mergeChanges(changes, stored, { reverse: false }), Number.POSITIVE_INFINITY);
  }

  count(from: Uint8Array, to: Uint8Array | undefined): number {
    if (to !== undefined && compareBytes(from, to) >= 0) return 0;
    const isCleared = this.#isCleared;
    let count = isCleared ? 0 : this.#stored.count({ from, to });
    for (const [key, value] of this.#changesIn(from, to))
      count += Number(value !== deleted) - Number(!isCleared && this.#stored.has(key));
    return count;
  }

  /** Merges by hand, because the generators of `range` cost more than reading a row. */
  visit(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void {
    const changes = this.#changesIn(from, to)[Symbol.iterator]();
    let change = changes.next();
    if (change.done === true && !this.#isCleared) return this.#stored.visit({ from, to }, visitor);
    for (const [key, value] of this.#isCleared ? [] : this.#stored.rows({ from, to })) {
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
    const hash = hashOf(key);
    const read = this.#lastRead(key, hash);
    const checksumBelow = read && (read.value === undefined ? 0 : checksumOfRow(this.#stored.seed, key, read.value));
    const before = this.#open.set(key, value, hash, checksumBelow);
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

  /** What the sealed changes add to the sum of the rows' checksums. It also sorts them for `enqueue`. */
  *sumChange(): Generator<void, number> {
    const sealed = this.#sealed;
    if (sealed === undefined) return 0;
    const stored = this.#stored;
    let change = sealed.cleared ? -stored.rowSum : 0;
    const [last] = stored.rows({ reverse: true }, { keysOnly: true });
    const lastKey = last?.[0] ?? empty;
    yield* sealed.visitInSteps(summedRowsPerStep, (key, value, checksumBelow) => {
      if (value !== deleted) change = (change + checksumOfRow(stored.seed, key, value)) | 0;
      if (sealed.cleared) return;
      change = (change - (checksumBelow ?? (compareBytes(key, lastKey) > 0 ? 0 : stored.checksumOf(key)))) | 0;
    });
    return change;
  }

  /** Adds the sealed changes to lmdb's current batch. */
  enqueue(): void {
    const sealed = this.#sealed;
    if (sealed === undefined) return;
    if (sealed.cleared) ignoreRejection(this.#writer.clearAsync());
    let last: Promise<boolean> | undefined;
    // In order, so that lmdb finds a page again while it is in the processor's cache.
    for (const [key, value] of sealed.range(empty, undefined, false)) {
      const written = value === deleted ? this.#writer.remove(key) : this.#writer.put(key, value);
      if (written !== last) ignoreRejection(written); // a batch gives the same promise for all of its rows
      last = written;
    }
  }

  /** The database has the sealed changes now. */
  committed(database: CheckedDatabase): void {
    this.#stored = database.tree(this.#name);
    this.#committed = this.#sealed;
    this.#sealed = undefined;
  }

  /** Continues on a copy of the database with the same contents. */
  moveTo(database: CheckedDatabase): void {
    this.#writer = openTree(database.root, this.#name);
    this.#stored = database.tree(this.#name);
  }

  /** The key's value without the open layer. That is what the tree will have when the open layer is committed. */
  #below(key: Uint8Array, hash: number): Uint8Array | undefined {
    const value = (this.#sealed ?? this.#committed)?.get(key, hash) ?? this.#stored.get(key);
    return value === deleted ? undefined : value;
  }

  #lastRead(key: Uint8Array, hash: number): Read | undefined {
    const read = this.#read;
    return read?.hash === hash && equalBytes(read.key, key) ? read : undefined;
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
}

const empty = new Uint8Array(0);

function denseBytesOf({ length }: Uint8Array): number {
  return length < denseValueBytesMin ? 0 : length;
}

/** Ignores a row's promise; failures are reported for the whole batch. */
function ignoreRejection(written: Promise<unknown>): void {
  written.catch(() => {});
}
