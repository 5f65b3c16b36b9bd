// The history index of data formats 1 to 3. Unlike in format 4, a deletion has its row at once, and the row names the
// deletion's segment. Format 1 has a full index, with a row for every change, which releases that do not walk the chain
// require.
import { changesOf } from "../changes.ts";
import { type DeletionPlace, HistoryIndex, type HistoryIndexKind, isIndexed, present } from "../history-index.ts";
import { keyOf, versionOf } from "../key-value-bytes.ts";
import { decodeU64, encodeU64, historyKey } from "../row-keys.ts";
import type { Segment } from "../segment.ts";
import type { Steps } from "../steps.ts";
import type { TableFormat } from "../data-format.ts";
import type { Tables } from "../tables.ts";
import { reindexStepSegments } from "./limits.ts";

export class SegmentHistoryIndex extends HistoryIndex {
  kind: HistoryIndexKind;
  /** In a sparse index, segments that begin at or before this revision may still have the rows of a full index. */
  fullUpTo: number;

  constructor(tables: Tables, { historyIndex, fullUpTo }: TableFormat) {
    super(tables);
    this.kind = historyIndex;
    this.fullUpTo = fullUpTo;
  }

  override add(key: Uint8Array, version: number, first: number): void {
    if (this.kind === "full" || isIndexed(version)) this.tables.history.put(historyKey(key, first), present);
  }

  override addDeletion(key: Uint8Array, place: DeletionPlace): void {
    super.addDeletion(key, place);
    this.tables.history.put(historyKey(key, place.first), present);
  }

  override addCreation(key: Uint8Array): void {
    if (this.tables.graves.get(key) !== undefined) this.tables.graves.delete(key);
  }

  /** The removed tombstone is not known. One that is too recent is harmless: it only makes a read consult the history. */
  override undoCreation(key: Uint8Array, revision: number): void {
    this.tables.graves.put(key, encodeU64(revision - 1));
  }

  override remove(kv: Uint8Array, first: number): void {
    const isFull = this.kind === "full" || first <= this.fullUpTo;
    if (isFull || isIndexed(versionOf(kv))) this.tables.history.delete(historyKey(keyOf(kv), first));
  }

  override removeDeletion(key: Uint8Array, { revision, first }: DeletionPlace): void {
    const { graves, history } = this.tables;
    const tombstone = graves.get(key);
    if (tombstone !== undefined && decodeU64(tombstone) === revision) graves.delete(key);
    history.delete(historyKey(key, first));
  }

  /** The index counts as sparse until every segment has all its rows, so each step leaves the tables consistent. */
  *convert(kind: HistoryIndexKind, segments: Iterable<Segment>, revision: number): Steps {
    if (kind === this.kind) return;
    this.kind = "sparse";
    this.fullUpTo = revision;
    if (kind === "sparse") return;
    let done = 0;
    for (const segment of segments) {
      for (const { kv } of changesOf(segment)) this.tables.history.put(historyKey(keyOf(kv), segment.first), present);
      if (++done % reindexStepSegments === 0) yield;
    }
    this.kind = "full";
  }
}
