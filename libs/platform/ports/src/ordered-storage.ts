// Synchronous ordered key-value tables under the MVCC store: lmdb in production, an in-memory tree in tests and the
// simulator. There is one writer; its uncommitted state is visible only inside `write`.
// A table returns what was written, and all of it. Otherwise the read throws DamageError. Checking `files` is left to the caller.
import type { DamageListener } from "./damage.ts";

export interface OrderedTable {
  /** The value, or undefined. The bytes stay valid after the call and must not be changed, nor may those handed to `put`. */
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Entries with from <= key < to in key order (`to` undefined: unbounded), or backwards with `reverse`. Must be
   * consumed within the current event loop turn. Changes made while iterating may or may not be seen; unchanged entries
   * always are.
   */
  range(from: Uint8Array, to: Uint8Array | undefined, options?: RangeOptions): Iterable<TableEntry>;
  /** A faster count of the entries of `range`. */
  count?(from: Uint8Array, to: Uint8Array | undefined): number;
  /** A faster `range` for the values alone, until `visitor` returns false. It must not change the table. */
  visit?(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void;
  /** Only inside `write`. */
  put(key: Uint8Array, value: Uint8Array): void;
  /** Only inside `write`. Absent keys are ignored. */
  delete(key: Uint8Array): void;
  /** Removes every entry of this table. Only inside `write`. */
  clear(): void;
}

export type RangeOptions = {
  readonly reverse?: boolean;
  readonly limit?: number;
  /** Values are not fetched and come back empty. */
  readonly keysOnly?: boolean;
};
export type TableEntry = { readonly key: Uint8Array; readonly value: Uint8Array };

/** Changes that their owner buffers in memory until the next commit, so that many are coalesced into few rows. */
export interface DeferredChanges {
  /** About how many bytes `settle` will put. */
  readonly bytes: number;
  /** Writes the buffered changes; called inside a write just before a commit. Throws to prevent the commit. */
  settle(): void;
}

/** Gives true, at once or later, when the changes so far may become durable. With false they may not, which counts as a full disk. */
export type CommitBarrier = () => true | Promise<boolean>;

export type FlushTime = "now" | "soon";

/**
 * How far commits lag behind writes. At `high`, work that writes in many steps should wait before the next one. At
 * `critical` every writer should, because the storage fails when its backlog grows much further.
 */
export type StoragePressure = "low" | "high" | "critical";

/** An immutable file. It can be read until it is removed. Its methods throw AppError `file.unreadable`, which is retryable unless the file is at fault. */
export interface StoredFile {
  readonly size: number;
  /** The bytes are valid only until the next use of any file, and never beyond this turn of the event loop. Copy them. */
  read(offset: number, length: number): Uint8Array;
  /** Reads a little-endian number. */
  readU32(offset: number): number;
  /** Throws if the disk no longer has the whole file. Reads from a mapping do not notice that another program removed it. */
  checkPresence?(): void;
}

/**
 * Immutable files that rows can refer to. A crash leaves every file that existed at the commit which it goes back to. It
 * may leave others too, whole or torn, and the caller removes those. A write that throws need not undo its changes here.
 */
export interface StorageFiles {
  list(): readonly string[];
  open(name: string): StoredFile | undefined;
  /** Copies the parts into a new file. It may take the name of a removed one that is not read any more. Only inside `write`. */
  create(name: string, parts: readonly Uint8Array[]): void;
  /** Only inside `write`. The disk space comes back after the next commit. */
  remove(name: string): void;
  /** Until the returned function is called, the files that exist now stay readable for those who have opened them. */
  hold(): () => void;
  /** The disk space that is left for more files. */
  readonly roomBytes: number;
}

/** The tables as they were at one moment. */
export interface TablesSnapshot {
  /**
   * The rows of each open table, in key order. They can be read once, over any number of turns. Reading throws AppError
   * `storage.snapshot-expired` if the storage could not keep them.
   */
  readonly tables: ReadonlyMap<string, Iterable<TableEntry>>;
  release(): void;
}

export interface OrderedStorage {
  readonly files: StorageFiles;
  /** A named table, created when missing. Keys are at most 1,900 bytes (lmdb's limit); longer keys are the caller's to map. */
  table(name: string): OrderedTable;
  /**
   * Runs `body` as one atomic transaction: all of its puts and deletes become visible together and, after a
   * crash, are there together or not at all. Not nested.
   */
  write<T>(body: () => T): T;
  /**
   * Registers the single owner of deferred changes. Every commit is then preceded by its `settle`, so the state after a
   * crash includes them. A previous owner is settled first; if that throws, its changes since the last commit are
   * undone.
   */
  defer(changes: DeferredChanges): void;
  /** Makes every commit call `barrier` when its changes are fixed, and wait for it. It replaces an earlier one. */
  commitAfter(barrier: CommitBarrier): void;
  /**
   * Resolves when everything written so far is durable. `soon` waits for the next scheduled commit instead of forcing
   * one. Rejects with AppError `disk.full` while the changes do not fit; they are kept, and committed once they do.
   */
  flush(when?: FlushTime): Promise<void>;
  /** Writes the deferred changes, and returns what a commit would then hold. Not inside `write`. */
  snapshot?(): TablesSnapshot;
  /** Registers who is told of damage to the tables, also of that which a commit finds. Nothing is committed after it. */
  onDamage?(listener: DamageListener): void;
  /** Checks the stored tables, about a mebibyte in each step. Writes may run between steps. Throws DamageError. */
  scrub?(): Iterable<void>;
  /** True while a commit waits for disk space. */
  readonly isFull?: boolean;
  /** Absent where commits cannot lag. */
  readonly pressure?: StoragePressure;
  /** Bytes occupied on disk and bytes of it in use. */
  size(): { readonly totalBytes: number; readonly usedBytes: number };
  /**
   * Returns unused space to the file system, while reads and writes continue. Rejects with AppError
   * `storage.defragment-failed`, which leaves the storage as it was. Absent where there is never unused space.
   */
  defragment?(): Promise<void>;
  /** Removes every entry of every table (a snapshot is about to be installed). Only inside `write`. */
  clear(): void;
  close(): Promise<void>;
}
