// What goes into an archive and comes out of it.
import type { mvccpb } from "@keelson/wire";

/** One revision of the store. */
export interface ArchivedRevision {
  readonly revision: number;
  /** When it was committed, in ms since 1970, as well as the segment's writer knows. */
  readonly timeMs: number;
  /** UTF-8 JSON given by the writer; empty when there was none. */
  readonly cause: Uint8Array;
  /** At least one. Each has `kv`, and `prevKv` unless it created the key. A deletion's `kv` has version 0. */
  readonly events: readonly mvccpb.Event[];
}

/** A revision without its values. */
export interface LogRow {
  readonly revision: number;
  readonly timeMs: number;
  readonly cause: Uint8Array;
  /** In the order of the events. The version of a deletion is 0. */
  readonly keys: readonly { readonly key: Uint8Array; readonly version: number }[];
}

/** A revision that is read in parts, because one delete can have a million events. Its reader must still be held. */
export interface OpenedRevision extends Omit<ArchivedRevision, "events"> {
  readonly eventCount: number;
  keys(): Iterable<LogRow["keys"][number]>;
  /** In order, from the position `first` on. */
  events(first?: number): AsyncIterable<mvccpb.Event>;
}

/** The revisions greater than `after`, up to and including `last`. */
export interface RevisionRange {
  readonly after: number;
  readonly last: number;
}

/** Where a segment belongs. It holds every revision of its range that was ever made, unless it is thinned. */
export interface SegmentLabel extends RevisionRange {
  readonly clusterId: bigint;
  /** Heartbeats have been left out. */
  readonly isThinned?: boolean;
}

/** What a segment says about itself. */
export interface SegmentSummary extends Required<SegmentLabel> {
  /** 0 in a segment that only states a jump of the revision, as a restore makes it. */
  readonly revisions: number;
  /** The times of its first and last revision; 0 without revisions. */
  readonly firstTimeMs: number;
  readonly lastTimeMs: number;
}

/** The keys from `from` on and before `to`. Without `to` the range has no end. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
}
