// The core's only output. The driver executes effects in list order. Messages that depend on a disk write are part of
// the persist effect, so the driver cannot send them too early.
import type { Entry, HardState, SnapshotMark } from "./entry.ts";
import type { MemberId } from "./member-id.ts";
import type { Message } from "./messages.ts";

/** Messages that do not depend on a disk write. Send them immediately. */
export interface SendEffect {
  readonly kind: "send";
  readonly messages: readonly Message[];
}

/**
 * Write this after all earlier persist effects, sync it, send `messages`, then call `persisted(ack)`. The entries
 * replace the log from the first entry's index on. An empty effect is a barrier: there is nothing to write, but its
 * messages wait for the earlier writes.
 */
export interface PersistEffect {
  readonly kind: "persist";
  /** Increases by one per effect. Acknowledging n acknowledges every effect up to n. */
  readonly ack: number;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  /** The log restarts after this installed snapshot. Entries up to it are discarded. */
  readonly snapshot: SnapshotMark | undefined;
  readonly messages: readonly Message[];
}

/**
 * Entries that are durable on a quorum, and also locally unless `Raft.mayApplyUnstable` is set. Apply them in order, then
 * call `applied` with the last index.
 */
export interface CommitEffect {
  readonly kind: "commit";
  readonly entries: readonly Entry[];
}

/** The read may be served once the state machine has applied `index`. */
export interface ReadConfirmedEffect {
  readonly kind: "read-confirmed";
  readonly context: bigint;
  readonly index: number;
}

/** The read was not confirmed. Retry with a new context. */
export interface ReadDroppedEffect {
  readonly kind: "read-dropped";
  readonly context: bigint;
}

/** The follower needs compacted entries. Stream a snapshot to it, then call `snapshotSent`. */
export interface SendSnapshotEffect {
  readonly kind: "send-snapshot";
  readonly to: MemberId;
}

export type Effect =
  | SendEffect
  | PersistEffect
  | CommitEffect
  | ReadConfirmedEffect
  | ReadDroppedEffect
  | SendSnapshotEffect;
