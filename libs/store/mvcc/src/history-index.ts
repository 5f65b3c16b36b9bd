// Decides which changes of a key get a row in the history table. Each event names the previous change, so a key's
// history is a chain that can be walked backwards, and the rows are only entry points. They are in key order, so each
// row dirties a table page.
//
// Every few versions have a row, which names their segment. A chain ends at a deletion, whose entry point is its
// tombstone. Only when the key is created again, which removes the tombstone, does the deletion get a history row. That
// row has the deletion's own revision.
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { versionsPerHistoryRow } from "./limits.ts";
import { decodeU64, encodeU64, historyKey } from "./row-keys.ts";
import type { Tables } from "./tables.ts";

/** A row with a value, because some storages cannot tell an empty value from none. */
const present = new Uint8Array([1]);

function isIndexed(version: number): boolean {
  return version % versionsPerHistoryRow === 0;
}

export class HistoryIndex {
  readonly #tables: Tables;
  /** The value of the last tombstone, which all of a revision's share. */
  #tombstone = encodeU64(0);

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Indexes a put of this version, in the segment that begins at `first`. */
  add(key: Uint8Array, version: number, first: number): void {
    if (isIndexed(version)) this.#tables.history.put(historyKey(key, first), present);
  }

  /** Gives a deleted key its tombstone. */
  addDeletion(key: Uint8Array, revision: number): void {
    if (decodeU64(this.#tombstone) !== revision) this.#tombstone = encodeU64(revision);
    this.#tables.tombstones.put(key, this.#tombstone);
  }

  /** Removes the tombstone of a key that is created, if it has one. */
  addCreation(key: Uint8Array): void {
    const { tombstones, history } = this.#tables;
    const tombstone = tombstones.get(key);
    if (tombstone === undefined) return;
    tombstones.delete(key);
    history.put(historyKey(key, decodeU64(tombstone)), present);
  }

  /** Reverts `addCreation` for a put of this revision. */
  undoCreation(key: Uint8Array, revision: number): void {
    const { tombstones, history } = this.#tables;
    // The key's last change before the put was a deletion, so if it has any row, the last is that deletion's.
    const [row] = history.range(historyKey(key, 0), historyKey(key, revision + 1), { reverse: true, limit: 1 });
    if (row === undefined) return;
    history.delete(row.key);
    tombstones.put(key, row.key.slice(-8));
  }

  /** Removes the row that a swept put may have. */
  remove(kv: Uint8Array, first: number): void {
    if (isIndexed(versionOf(kv))) this.#tables.history.delete(historyKey(keyOf(kv), first));
  }

  /** Removes the rows of a swept deletion, but keeps the tombstone of a later one. */
  removeDeletion(key: Uint8Array, revision: number): void {
    const { tombstones, history } = this.#tables;
    const tombstone = tombstones.get(key);
    if (tombstone !== undefined && decodeU64(tombstone) === revision) tombstones.delete(key);
    else history.delete(historyKey(key, revision));
  }
}
