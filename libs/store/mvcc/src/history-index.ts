// Decides which changes of a key get a row in the history table. Each event names the previous change, so a key's
// history is a chain that can be walked backwards, and the rows are only entry points. They are in key order, so each
// row dirties a table page.
//
// A sparse index has a row for every deletion, where a chain ends, and for every few versions. A full index has a row
// for every change, as releases that do not walk the chain require. The format row records which kind is in use.
import { changesOf } from "./changes.ts";
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { versionsPerHistoryRow } from "./limits.ts";
import { historyKey } from "./row-keys.ts";
import type { Segment } from "./segment.ts";
import type { Tables } from "./tables.ts";

export type HistoryIndexKind = "sparse" | "full";

/** A row with a value, because some storages cannot tell an empty value from none. */
const present = new Uint8Array([1]);

export class HistoryIndex {
  readonly #tables: Tables;
  #kind: HistoryIndexKind;
  /** In a sparse index, segments that begin at or before this revision may still have the rows of a full index. */
  #fullUpTo: number;

  constructor(tables: Tables, kind: HistoryIndexKind, fullUpTo = 0) {
    this.#tables = tables;
    this.#kind = kind;
    this.#fullUpTo = fullUpTo;
  }

  get kind(): HistoryIndexKind {
    return this.#kind;
  }

  get fullUpTo(): number {
    return this.#fullUpTo;
  }

  /** Indexes a change of `key` to `version` (0 for a deletion) in the segment that begins at `first`. */
  add(key: Uint8Array, version: number, first: number): void {
    if (hasRow(this.#kind, version)) this.#tables.history.put(historyKey(key, first), present);
  }

  /** Gives a whole segment the rows of a full index. */
  complete(segment: Segment): void {
    for (const { kv } of changesOf(segment)) this.#tables.history.put(historyKey(keyOf(kv), segment.first), present);
  }

  /** Removes the row that a change may have in the segment that begins at `first`. */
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
