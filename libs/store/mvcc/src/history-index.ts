// Decides which changes of a key get a row in the history table. Each event names the previous change, so a key's
// history is a chain that can be walked backwards, and the rows are only entry points. They are in key order, so each
// row dirties a table page.
//
// A sparse index has a row for every deletion, where a chain ends, and for every few versions. A full index has a row
// for every change, as releases that do not walk the chain require. The format row records which kind is in use.
//
// In data format 4 a deletion's entry point is its tombstone, so that it writes one row less. Only when the key is created
// again, which removes the tombstone, does the deletion get a history row. That row has the deletion's own revision.
import { changesOf } from "./changes.ts";
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { versionsPerHistoryRow } from "./limits.ts";
import { decodeU64, encodeU64, historyKey } from "./row-keys.ts";
import type { Segment } from "./segment.ts";
import type { TableFormat } from "./table-format.ts";
import type { Tables } from "./tables.ts";

export type HistoryIndexKind = "sparse" | "full";

/** A deletion's revision, and the first revision of its segment. */
type DeletionPlace = { readonly revision: number; readonly first: number };

/** A row with a value, because some storages cannot tell an empty value from none. */
const present = new Uint8Array([1]);

export class HistoryIndex {
  readonly #tables: Tables;
  #kind: HistoryIndexKind;
  /** In a sparse index, segments that begin at or before this revision may still have the rows of a full index. */
  #fullUpTo: number;

  /** Whether a deletion has no history row while it has a tombstone. */
  readonly #defersDeletions: boolean;
  /** The value of the last tombstone, which all of a revision's share. */
  #tombstone = encodeU64(0);

  constructor(tables: Tables, { historyIndex, fullUpTo, valueLayout }: TableFormat) {
    this.#tables = tables;
    this.#kind = historyIndex;
    this.#defersDeletions = valueLayout === "log";
    this.#fullUpTo = fullUpTo;
  }

  get kind(): HistoryIndexKind {
    return this.#kind;
  }

  get fullUpTo(): number {
    return this.#fullUpTo;
  }

  /** Indexes a change of `key` to `version` in the segment that begins at `first`. */
  add(key: Uint8Array, version: number, first: number): void {
    if (hasRow(this.#kind, version)) this.#tables.history.put(historyKey(key, first), present);
  }

  /** Gives a deleted key its tombstone, and indexes the deletion. */
  addDeletion(key: Uint8Array, { revision, first }: DeletionPlace): void {
    if (decodeU64(this.#tombstone) !== revision) this.#tombstone = encodeU64(revision);
    this.#tables.graves.put(key, this.#tombstone);
    if (!this.#defersDeletions) this.add(key, 0, first);
  }

  /** Removes the tombstone of a key that is created, if it has one. */
  addCreation(key: Uint8Array): void {
    const { graves, history } = this.#tables;
    const tombstone = graves.get(key);
    if (tombstone === undefined) return;
    graves.delete(key);
    if (this.#defersDeletions) history.put(historyKey(key, decodeU64(tombstone)), present);
  }

  /** Reverts `addCreation` for a put of this revision. */
  undoCreation(key: Uint8Array, revision: number): void {
    const { graves, history } = this.#tables;
    // The removed tombstone is not known. One that is too recent is harmless: it only makes a read consult the history.
    if (!this.#defersDeletions) return graves.put(key, encodeU64(revision - 1));
    // The key's last change before the put was a deletion, so if it has any row, the last is that deletion's.
    const [row] = history.range(historyKey(key, 0), historyKey(key, revision + 1), { reverse: true, limit: 1 });
    if (row === undefined) return;
    history.delete(row.key);
    graves.put(key, row.key.slice(-8));
  }

  /** Removes the rows of a swept deletion, but keeps the tombstone of a later one. */
  removeDeletion(key: Uint8Array, { revision, first }: DeletionPlace): void {
    const { graves, history } = this.#tables;
    const tombstone = graves.get(key);
    const isOwn = tombstone !== undefined && decodeU64(tombstone) === revision;
    if (isOwn) graves.delete(key);
    if (!this.#defersDeletions) history.delete(historyKey(key, first));
    else if (!isOwn) history.delete(historyKey(key, revision));
  }

  /** Gives a whole segment the rows of a full index. */
  complete(segment: Segment): void {
    for (const { kv } of changesOf(segment)) this.#tables.history.put(historyKey(keyOf(kv), segment.first), present);
  }

  /** Removes the row that a put may have in the segment that begins at `first`. */
  remove(kv: Uint8Array, first: number): void {
    const kind = first <= this.#fullUpTo ? "full" : this.#kind;
    if (hasRow(kind, versionOf(kv))) this.#tables.history.delete(historyKey(keyOf(kv), first));
  }

  /** Switches the kind at the store's revision. Switch to full only when every segment has all its rows. */
  become(kind: HistoryIndexKind, revision: number): void {
    this.#kind = kind;
    this.#fullUpTo = revision;
  }
}

function hasRow(kind: HistoryIndexKind, version: number): boolean {
  return kind === "full" || version % versionsPerHistoryRow === 0;
}
