// Log entries, log positions, and the hard state that must survive a crash. Values are immutable once they are passed
// to or returned by the core.
import type { ConfChange, ConfState } from "./conf-change.ts";
import { entryOverheadBytes } from "./limits.ts";
import type { MemberId } from "./member-id.ts";

/** One slot of the replicated log. `data` of a noop is empty. */
export type Entry =
  | { readonly index: number; readonly term: number; readonly kind: "command"; readonly data: Uint8Array }
  | { readonly index: number; readonly term: number; readonly kind: "noop"; readonly data: Uint8Array }
  | {
      readonly index: number;
      readonly term: number;
      readonly kind: "membership";
      readonly data: Uint8Array;
      readonly change: ConfChange;
    };

/** An entry that has no index and term yet. */
export type Proposal =
  | { readonly kind: "command"; readonly data: Uint8Array }
  | { readonly kind: "membership"; readonly data: Uint8Array; readonly change: ConfChange };

/** Term and vote must be durable before any message that depends on them; `commit` may lag. */
export interface HardState {
  readonly term: number;
  /** The candidate voted for in `term`, if any. */
  readonly vote: MemberId | undefined;
  readonly commit: number;
}

/** Identifies an entry. Two logs that share a position are identical up to it (Log Matching). */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** Snapshot metadata: the last position that the snapshot includes, and the configuration at that position. */
export interface SnapshotMark extends LogPosition {
  readonly conf: ConfState;
}

/** The size of an entry, as counted by every limit. */
export function entryBytes(entry: { readonly data: Uint8Array }): number {
  return entry.data.length + entryOverheadBytes;
}
