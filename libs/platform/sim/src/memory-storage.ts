// OrderedStorage in memory, for tests and the simulator. A write that throws is undone. `crash` reverts the tables to
// the last completed `flush`, the oldest state that a real machine can restart with. The port's key size limit is
// enforced, so code that passes here also passes on LMDB. Every few writes it commits, which stores the deferred rows.
import { AppError, assert, emptyBytes, must, OrderedMap, type Prng } from "@keelson/base";
import type {
  CommitBarrier,
  DeferredChanges,
  OrderedStorage,
  OrderedTable,
  RangeOptions,
  TableEntry,
  TablesSnapshot,
} from "@keelson/ports";
import { MemoryFiles } from "./memory-files.ts";

/** The port's limit on keys, in bytes. */
const keyBytesMax = 1900;

/** Writes between two commits. */
const writesPerCommit = 50;

type Undo = () => void;

export class MemoryStorage implements OrderedStorage {
  readonly #tables = new Map<string, MemoryTable>();
  #undo: Undo[] | undefined;
  #deferred: DeferredChanges | undefined;
  #barrier: CommitBarrier | undefined;
  /** The undo log since the last commit. */
  #uncommitted: Undo[] = [];
  #writes = 0;
  readonly #flushes = { begun: 0, durable: 0 };
  readonly files = new MemoryFiles((undo) => must(this.#undo, "files change only inside write").push(undo));

  table(name: string): OrderedTable {
    const known = this.#tables.get(name);
    if (known !== undefined) return known;
    const table = new MemoryTable((undo) => {
      assert(this.#undo !== undefined, "tables change only inside write", { name });
      this.#undo.push(undo);
    });
    this.#tables.set(name, table);
    return table;
  }

  write<T>(body: () => T): T {
    const result = this.#attempt(body);
    if (++this.#writes >= writesPerCommit) this.#commit();
    return result;
  }

  defer(changes: DeferredChanges): void {
    try {
      this.#commit();
    } catch {
      // A failed `settle` leaves the rows inconsistent, so revert to the last commit.
      while (this.#uncommitted.length > 0) this.#uncommitted.pop()?.();
    }
    this.#deferred = changes;
  }

  commitAfter(barrier: CommitBarrier): void {
    this.#barrier = barrier;
  }

  #attempt<T>(body: () => T): T {
    assert(this.#undo === undefined, "writes are not nested");
    const undo: Undo[] = [];
    this.#undo = undo;
    try {
      const result = body();
      if (this.#deferred !== undefined) this.#uncommitted.push(...undo);
      return result;
    } catch (error) {
      while (undo.length > 0) undo.pop()?.();
      throw error;
    } finally {
      this.#undo = undefined;
    }
  }

  #commit(): void {
    const deferred = this.#deferred;
    if (deferred !== undefined) this.#attempt(() => deferred.settle());
    this.#uncommitted = [];
    this.#writes = 0;
  }

  snapshot(): TablesSnapshot {
    this.#commit();
    const tables = new Map([...this.#tables].map(([name, table]) => [name, table.entries()]));
    return { tables, release: () => undefined };
  }

  async flush(): Promise<void> {
    const finish = this.beginFlush();
    if (this.#barrier !== undefined) await this.passBarrier();
    finish();
  }

  /** Call it right after `beginFlush`. Rejects if that state may not become durable. */
  async passBarrier(): Promise<void> {
    if ((await this.#barrier?.()) === false) throw new AppError("disk.full", "the log has not stored the changes");
  }

  /** Captures the current state, which becomes durable when the returned function is called. Later writes do not. */
  beginFlush(): () => void {
    this.#commit();
    const copies = [...this.#tables.values()].map((table) => [table, table.entries()] as const);
    const finishFiles = this.files.beginFlush();
    const flush = ++this.#flushes.begun;
    return () => {
      if (flush < this.#flushes.durable) return; // a later flush has overtaken it
      this.#flushes.durable = flush;
      finishFiles();
      for (const [table, entries] of copies) table.markDurable(entries);
    };
  }

  /** What the end of its process may leave: all changes, unless their commit would still have to wait. */
  kill(): void {
    if ((this.#barrier?.() ?? true) !== true) this.crash();
    this.#barrier = undefined;
  }

  /** What a crash of the machine may leave: everything since the last flush is gone. With `prng` it tears files, and counts them. */
  crash(prng?: Prng): number {
    this.#deferred = undefined;
    this.#barrier = undefined;
    this.#uncommitted = [];
    for (const table of this.#tables.values()) table.revert();
    return this.files.crash(prng);
  }

  /** A storage of its own, with what a crash would leave of this one. */
  durableCopy(): MemoryStorage {
    const copy = new MemoryStorage();
    copy.write(() => {
      for (const [name, table] of this.#tables)
        for (const { key, value } of table.durable) copy.table(name).put(key, value);
      for (const [name, bytes] of this.files.durable) copy.files.create(name, [bytes]);
    });
    copy.beginFlush()();
    return copy;
  }

  /** Every row that is durable. */
  rowKeys(): { readonly table: string; readonly key: Uint8Array }[] {
    return [...this.#tables].flatMap(([table, { durable }]) => durable.map(({ key }) => ({ table, key })));
  }

  size(): { readonly totalBytes: number; readonly usedBytes: number } {
    let bytes = this.files.bytes + (this.#deferred?.bytes ?? 0);
    for (const table of this.#tables.values()) bytes += table.bytes;
    return { totalBytes: bytes, usedBytes: bytes };
  }

  clear(): void {
    for (const table of this.#tables.values()) table.clear();
  }

  async close(): Promise<void> {}
}

class MemoryTable implements OrderedTable {
  #map = new OrderedMap<Uint8Array>();
  #durable: readonly TableEntry[] = [];
  readonly #onChange: (undo: Undo) => void;
  bytes = 0;

  constructor(onChange: (undo: Undo) => void) {
    this.#onChange = onChange;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#map.get(key);
  }

  *range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): Iterable<TableEntry> {
    let left = options.limit ?? Number.POSITIVE_INFINITY;
    const entries = options.reverse === true ? this.#map.rangeReverse(from, to) : this.#map.range(from, to);
    for (const [key, value] of entries) {
      if (left-- <= 0) return;
      yield { key, value };
    }
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= keyBytesMax, "a key has 1 to 1,900 bytes", { length: key.length });
    const before = this.#map.get(key);
    this.#onChange(() => this.#set(key, before));
    this.#set(key, value);
  }

  delete(key: Uint8Array): void {
    const before = this.#map.get(key);
    if (before === undefined) return;
    this.#onChange(() => this.#set(key, before));
    this.#set(key, undefined);
  }

  clear(): void {
    const before = this.#map;
    const bytes = this.bytes;
    this.#onChange(() => {
      this.#map = before;
      this.bytes = bytes;
    });
    this.#map = new OrderedMap();
    this.bytes = 0;
  }

  entries(): readonly TableEntry[] {
    return [...this.#map.range(emptyBytes, undefined)].map(([key, value]) => ({ key, value }));
  }

  get durable(): readonly TableEntry[] {
    return this.#durable;
  }

  markDurable(entries: readonly TableEntry[]): void {
    this.#durable = entries;
  }

  revert(): void {
    this.#map = new OrderedMap();
    this.bytes = 0;
    for (const { key, value } of this.#durable) this.#set(key, value);
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const before = this.#map.get(key);
    if (before !== undefined) this.bytes -= key.length + before.length;
    if (value === undefined) {
      if (before !== undefined) must(this.#map.delete(key) ? true : undefined, "the key was there");
      return;
    }
    this.#map.set(key, value);
    this.bytes += key.length + value.length;
  }
}
