// Begins a new history: the last step of a restore, a forced new cluster, a takeover and an import. Each of them loads
// keys, leases and users into an empty state, and leaves the rest to `beginHistory`. Afterwards:
//
//   - The lineage has no ID, and names the old store as its parent. The running members draw a new ID. A feed's cursor,
//     the event log's stream and a backup's timeline each carry the ID, so none of them continues across a recovery.
//   - The revision is not below the parent's, and with `markCompacted` no watch can resume from the old history.
//   - The log position is (1, 1), and the state has no client sessions and no alarms: those were about the old members.
//   - The leases are those that were loaded. Cluster time stands still until there is a leader, so none expires early.
import { AppError, assert } from "@keelson/base";
import type { storepb } from "@keelson/wire";
import {
  clockEpochMs,
  clockLeadMin,
  clockRevisionMax,
  clockRevisionsPerMs,
  clockSkewMsMax,
  clockWaitMsMax,
} from "./limits.ts";
import { lineageOfChild } from "./lineage-store.ts";
import { SessionTable } from "./sessions/session-table.ts";
import type { StateInstance } from "./state-instance.ts";

/** The first entry of a restored cluster's log stands for the whole backup. */
export const restoredPosition = { index: 1, term: 1 } as const;

/** What becomes of the revision. */
export interface Rebirth {
  /** Is added to the revision, unless `clock` gives the new one. */
  readonly bumpRevision: number;
  /** Marks everything up to the new revision as compacted, so that watchers of the old store must list again. */
  readonly markCompacted: boolean;
  /** Accepts a database whose keys do not have the hash that it states, such as one that was edited. */
  readonly skipHashCheck?: boolean;
  /** Begins at `recoveryRevision`. All members must get the same time, unless it `isProvisional`. */
  readonly clock?: RecoveryClock | undefined;
}

/** A reading of the clock, and what it must be ahead of. */
export interface RecoveryClock {
  readonly nowMs: number;
  /** The highest revision that any store of this lineage is known to have issued. */
  readonly lastKnownRevision?: number | undefined;
  /** When the data were last written. */
  readonly writtenMs?: number | undefined;
  /** The operator accepts a clock that does not fit. */
  readonly isIgnored?: boolean | undefined;
  /** The reading is only checked. Members that are restored separately agree on another when they run: see `adoptLineage`. */
  readonly isProvisional?: boolean | undefined;
}

/** The store that a new history continues. */
export interface ParentStore {
  /** Undefined for a snapshot that names no lineage, such as one of etcd. */
  readonly lineage: storepb.Lineage | undefined;
  /** Its position and counters, as far as they were loaded. */
  readonly meta: storepb.MetaRow;
  /** Where the timelines of its continuous backup ended. */
  readonly timelineEnds: readonly storepb.TimelineEnd[];
}

/** Must run inside the write that makes `state` the current one. */
export function beginHistory(state: StateInstance, parent: ParentStore, rebirth: Rebirth): void {
  const { store, lineage, alarms } = state;
  const { meta, timelineEnds } = parent;
  const firstRevision = firstRevisionOf(meta.revision, rebirth);
  assert(Number.isSafeInteger(firstRevision) && firstRevision >= meta.revision, "the revision does not fall", {
    parentRevision: meta.revision,
    firstRevision,
  });
  const awaitsFirstRevision = rebirth.clock?.isProvisional === true;
  lineage.set(
    lineageOfChild(parent.lineage, { parentRevision: meta.revision, firstRevision, timelineEnds, awaitsFirstRevision }),
  );
  store.load({
    ...meta,
    appliedIndex: restoredPosition.index,
    appliedTerm: restoredPosition.term,
    revision: firstRevision,
    compactedRevision: rebirth.markCompacted ? firstRevision : meta.compactedRevision,
  });
  assert(lineage.get().id === "", "a new history does not inherit its parent's ID");
  assert(new SessionTable(store).count === 0, "a new history has no client sessions");
  assert(alarms.all.length === 0, "a new history has no alarms");
}

/**
 * Applies a proposal of a lineage. The first one wins: backups, streams and lost members know the store by that ID, so a later
 * one must keep it, at least as an ancestor. The proposal of a store that awaits its first revision also carries that revision.
 */
export function adoptLineage({ store, lineage }: StateInstance, proposed: storepb.Lineage): void {
  const current = lineage.get();
  if (current.id !== "" && ![proposed.id, ...proposed.ancestors].includes(current.id)) return;
  if (!proposed.awaitsFirstRevision) return lineage.set(proposed);
  if (!current.awaitsFirstRevision) return;
  const isMarkedCompacted = store.compactedRevision >= current.firstRevision;
  const firstRevision = Math.max(proposed.firstRevision, store.revision + 1);
  store.skipTo(firstRevision);
  if (isMarkedCompacted) store.compact(firstRevision);
  lineage.set({ ...proposed, firstRevision, awaitsFirstRevision: false });
}

/**
 * The revision at which a history that begins at this time starts. A fixed bump cannot order recoveries that do not know
 * of each other:
 *   1. Replica A takes over at revision 4, and continues from 1,000,000,004. It grants a lock at 1,000,000,024.
 *   2. A is lost. Replica B, which is still at revision 4, takes over, and grants that lock at 1,000,000,005.
 * The clock is all that the two share. It advances faster than a store writes, so B begins above everything that A issued.
 */
export function revisionAt(nowMs: number): number {
  return Math.floor(nowMs - clockEpochMs) * clockRevisionsPerMs;
}

/**
 * How long a recovery should wait before it reads the clock. After another one a moment ago, or on a clock that is a few
 * seconds slow, the clock has not passed `revision` yet.
 */
export function clockWaitMs(revision: number, nowMs: number): number {
  const waitMs = Math.ceil((revision + 2 * clockLeadMin - revisionAt(nowMs)) / clockRevisionsPerMs);
  return waitMs > 0 && waitMs <= clockWaitMsMax ? waitMs : 0;
}

/**
 * Returns the revision at which a recovery from data at `revision` begins. No bump is added to the clock's: a store that is
 * ahead of the clock would be above the next recovery. Throws AppError `store.wrong-clock` unless the clock is ahead of the
 * data or `isIgnored`; `bumpRevision` is what an ignored clock is replaced with.
 */
export function recoveryRevision(revision: number, clock: RecoveryClock, bumpRevision: number): number {
  const { nowMs, lastKnownRevision = 0, writtenMs = 0, isIgnored = false } = clock;
  const known = Math.max(revision, lastKnownRevision);
  const ofClock = revisionAt(nowMs);
  const isUsable = ofClock - known >= clockLeadMin && ofClock <= clockRevisionMax;
  if (isUsable && (isIgnored || nowMs >= writtenMs - clockSkewMsMax)) return ofClock;
  if (isIgnored) return revision + bumpRevision;
  const dataMs = Math.max(writtenMs, clockEpochMs + known / clockRevisionsPerMs);
  const why = ofClock > clockRevisionMax ? "far in the future" : `behind the data (${new Date(dataMs).toISOString()})`;
  throw new AppError(
    "store.wrong-clock",
    `the clock (${new Date(nowMs).toISOString()}) is ${why}, so revisions and fencing tokens could fall: correct it. If it is right and an earlier one was ahead, add --ignore-clock`,
  );
}

function firstRevisionOf(parentRevision: number, { bumpRevision, clock }: Rebirth): number {
  if (clock === undefined) return parentRevision + bumpRevision;
  const revision = recoveryRevision(parentRevision, clock, bumpRevision);
  // The provisional revision must be the same on all members, and stay below the clock's.
  return clock.isProvisional === true ? parentRevision + 1 : revision;
}
