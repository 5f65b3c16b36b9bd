// Where a store keeps its values, its records and its index of past changes. The store is written for data format 4
// (log/log-layout.ts). Formats 1 to 3 implement the same interface in legacy/, which only data-format.ts imports.
import type { TableFormat } from "./data-format.ts";
import type { DeletionPlace, HistoryIndex, HistoryIndexKind } from "./history-index.ts";
import type { DamageListener } from "./log/entry-log.ts";
import type { LogFile } from "./log/log-file.ts";
import type { Reclaimer } from "./log/reclaimer.ts";
import type { RangeTombstone, RangeTombstones } from "./range-tombstones.ts";
import type { Segment } from "./segment.ts";
import type { Steps, StepSize } from "./steps.ts";
import type { Tables } from "./tables.ts";
import type { ValueStore } from "./value-store.ts";

export type LayoutOptions = { readonly stepSize: StepSize; readonly onDamage?: DamageListener | undefined };

export interface Layout {
  readonly tables: Tables;
  readonly values: ValueStore;
  readonly records: RecordStore;
  readonly history: HistoryIndex;
  readonly rangeTombstones: RangeTombstones;
  readonly valueLog: ValueLog;
  /** The background work on the value log. */
  readonly reclaimer: Pick<Reclaimer, keyof Reclaimer>;
  /** Deletes one of the many keys of a range. `previous` is what this returned for the key before it. */
  deleteInBulk(key: Uint8Array, place: DeletionPlace, previous?: RangeTombstone): RangeTombstone | undefined;
  /** What the format row must say now. */
  format(): TableFormat;
  /** Converts the history index. `segments` are all that the sweep has left, and `revision` is the store's. */
  reindex(kind: HistoryIndexKind, segments: Iterable<Segment>, revision: number): Steps;
}

/** The files of the value log, as the state machine sees them. The earlier formats have none, and exchange only dumps. */
export interface ValueLog {
  /** False if the values are in the tables, whose free pages keep what was erased until a defragmentation. */
  readonly hasAllValues: boolean;
  /** The bytes of freed entries that the files still have. */
  readonly freedBytes: number;
  /** The files that a crash has left beside the manifest. */
  strayFiles(): readonly string[];
  /** What to ask of a leader; empty for a dump. `offer` gets the log's file names, and returns those not to be sent. */
  copyRequest(offer: (own: readonly string[]) => string[]): Uint8Array;
  /** Answers another member's request. Undefined if that member must get a dump. */
  filesToCopy(request: Uint8Array): FilesToCopy | undefined;
}

/** All files of the log, and the names of those that the receiver has. */
export type FilesToCopy = { readonly files: readonly LogFile[]; readonly offered: ReadonlySet<string> };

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
