// Where a store keeps its values, its records and its index of past changes. The store is written for data format 4
// (log/log-layout.ts). Formats 1 to 3 implement the same interface in legacy/, which only store-parts.ts imports.
import type { HistoryIndex, HistoryIndexKind } from "./history-index.ts";
import type { EntryLog } from "./log/entry-log.ts";
import type { Reclaimer } from "./log/reclaimer.ts";
import type { RangeTombstones } from "./range-tombstones.ts";
import type { Segment } from "./segment.ts";
import type { Steps } from "./steps.ts";
import type { TableFormat } from "./table-format.ts";
import type { Tables } from "./tables.ts";
import type { ValueStore } from "./value-store.ts";

export interface Layout {
  readonly tables: Tables;
  readonly values: ValueStore;
  readonly records: RecordStore;
  readonly history: HistoryIndex;
  readonly rangeTombstones: RangeTombstones;
  /** Whether a large delete may write a range tombstone. Otherwise there never is one. */
  readonly defersDeletes: boolean;
  /** The value log. The earlier formats have none, and so exchange no copies. */
  readonly valueLog: EntryLog | undefined;
  /** The background work on the value log. Without one, it never has any. */
  readonly reclaimer: Pick<Reclaimer, keyof Reclaimer>;
  /** What the format row must say now. */
  format(): TableFormat;
  /** Converts the history index. `segments` are all that the sweep has left, and `revision` is the store's. */
  reindex(kind: HistoryIndexKind, segments: Iterable<Segment>, revision: number): Steps;
}

/**
 * The bytes of the revisions' records. A segment has a row in the table `events`, under its first revision. The events
 * that an unfinished transaction has saved have rows in the table `meta`, under keys that undo-log.ts chooses.
 * Methods that change anything run inside a write.
 */
export interface RecordStore {
  /** About how many bytes `settle` will write. */
  readonly unsettledBytes: number;
  /** The segment must exist. */
  segment(first: number): Uint8Array;
  putSegment(first: number, bytes: Uint8Array): void;
  deleteSegment(first: number): void;
  saveEvents(key: Uint8Array, events: Uint8Array): void;
  /** Removes saved events, and returns them. */
  takeEvents(key: Uint8Array): Uint8Array;
  /** Removes all saved events. They begin the record of this revision, whose segment is put before the next commit. */
  finishEvents(keys: readonly Uint8Array[], revision: number): void;
  /** Call it before each commit of the storage. */
  settle(): void;
}
