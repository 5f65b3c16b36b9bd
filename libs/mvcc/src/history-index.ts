// Which changes of a key have a row in the history table. An event names the change before it, so the past of a key is a chain
// that can be walked back, and rows only say where to enter it. They lie in key order, so each costs a page of the table.
//
// A sparse index has a row for every deletion, where a chain ends, and for every few versions. A full one has a row for every
// change, which releases need that do not walk the chain. The row that names the format of the tables says which it is.
import { AppError, concatBytes } from "@keelson/base";
import { changesOf } from "./changes.ts";
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { versionsPerHistoryRow } from "./limits.ts";
import { decodeU64, encodeU64, historyKey } from "./row-keys.ts";
import type { Segment } from "./segment.ts";
import type { Tables } from "./tables.ts";

export type HistoryIndexKind = "sparse" | "full";

const formatKey = new Uint8Array([0]);
/** Counts how often rows of the tables have changed their meaning. */
const formats = { full: 2, sparse: 3 } as const;
/** A row with a value, because some storages cannot tell an empty value from none. */
const present = new Uint8Array([1]);

export class HistoryIndex {
  readonly #tables: Tables;
  #kind: HistoryIndexKind;
  /** Of a sparse index: segments that begin up to this revision may have the rows of a full one. */
  #fullUpTo: number;

  /** The index that tables in use have. Throws AppError `store.other-format`: their rows would be misread one by one. */
  static stored(tables: Tables): HistoryIndex {
    const row = tables.meta.get(formatKey) ?? new Uint8Array([1]);
    if (row[0] === formats.full) return new HistoryIndex(tables, "full");
    if (row[0] === formats.sparse) return new HistoryIndex(tables, "sparse", decodeU64(row, 1));
    throw new AppError(
      "store.other-format",
      `the data directory has tables of format ${row[0]}, this version reads format ${formats.full} or ${formats.sparse}: ` +
        "start the version that wrote it, save a snapshot with etcdctl, and restore that here",
    );
  }

  constructor(tables: Tables, kind: HistoryIndexKind, fullUpTo = 0) {
    this.#tables = tables;
    this.#kind = kind;
    this.#fullUpTo = fullUpTo;
  }

  get kind(): HistoryIndexKind {
    return this.#kind;
  }

  /** A key has come to `version`, 0 by a deletion, in the segment that begins at `first`. */
  add(key: Uint8Array, version: number, first: number): void {
    if (hasRow(this.#kind, version)) this.#tables.history.put(historyKey(key, first), present);
  }

  /** The rows of a whole segment, as an index of that kind has them. */
  addSegment(segment: Segment, kind = this.#kind): void {
    for (const row of rowsOf(segment, kind)) this.#tables.history.put(row, present);
  }

  removeSegment(segment: Segment): void {
    const kind = segment.first <= this.#fullUpTo ? "full" : this.#kind;
    for (const row of rowsOf(segment, kind)) this.#tables.history.delete(row);
  }

  /** Changes its kind at the store's revision. It may be called full only when every segment has such rows. */
  become(kind: HistoryIndexKind, revision: number): void {
    this.#kind = kind;
    this.#fullUpTo = revision;
  }

  /** Writes the row of the format; inside a write. */
  persist(): void {
    const format = new Uint8Array([formats[this.#kind]]);
    this.#tables.meta.put(formatKey, this.#kind === "full" ? format : concatBytes([format, encodeU64(this.#fullUpTo)]));
  }
}

function hasRow(kind: HistoryIndexKind, version: number): boolean {
  return kind === "full" || version % versionsPerHistoryRow === 0;
}

function* rowsOf(segment: Segment, kind: HistoryIndexKind): Generator<Uint8Array, void> {
  for (const { kv } of changesOf(segment)) if (hasRow(kind, versionOf(kv))) yield historyKey(keyOf(kv), segment.first);
}
