// Rebuilds a member's Raft state at startup from the recovered WAL and the state machine. The WAL is authoritative: the
// state machine may lag behind it and is then replayed forward, but must never be ahead of it.
import { AppError } from "@keelson/base";
import { applyConfChange, type ConfState, type Entry, type HardState, type LogPosition } from "@keelson/raft";
import type { MarkRecord, RecoveredLog, WalRecord } from "@keelson/wal";
import type { Member } from "./member.ts";
import {
  confOfMembers,
  decodeLogMark,
  encodeLogMark,
  incarnationOf,
  type LogMark,
  membersAfterEntry,
} from "./membership.ts";
import { decodeEntry } from "./entry-kinds.ts";

export interface RestoredMember {
  readonly hardState: HardState;
  readonly snapshot: LogPosition;
  readonly entries: readonly Entry[];
  readonly applied: number;
  /** Configuration and members as of `applied`. */
  readonly conf: ConfState;
  readonly members: readonly Member[];
  /** Membership entries up to this index are included in `conf` and `members`. */
  readonly confIndex: number;
  /** The id of the data directory, generated when its WAL was created and stored with every log mark. */
  readonly incarnation: bigint;
  /** True when the log is empty and the term is 0: this member has never participated. */
  readonly isNew: boolean;
  /** To be written before anything else. */
  readonly firstRecords: readonly WalRecord[];
}

/** The initial state of a member that has no WAL yet. */
export interface FirstMember {
  readonly members: readonly Member[];
  readonly confIndex: number;
  /** Used when the WAL has no incarnation yet. Random, not 0. */
  readonly incarnation: bigint;
  /** The copy from `peers.json`, used when an older version rewrote the WAL's marks without an incarnation. */
  readonly keptIncarnation: bigint | undefined;
  /** Forces a new cluster of only this member, whatever the log says. Ignored when there is no log. */
  readonly alone?: Member | undefined;
}

/** Throws AppError `raft.state-mismatch` when the state machine cannot belong to this log. */
export function requireStateMatchesLog(log: RecoveredLog, applied: number): void {
  if (log.start.data.length === 0) {
    if (applied > 0) throw mismatch(`its applied index is ${applied}, but there is no log`);
    return;
  }
  if (unrecordedSnapshot(log, applied) !== undefined) return;
  const last = log.start.index + log.entries.length;
  if (applied > last) throw mismatch(`its applied index is ${applied}, but the log ends at ${last}`);
  if (applied < log.start.index)
    throw mismatch(`its applied index is ${applied}, but the log starts after ${log.start.index}`);
}

/** The log and the applied index must have passed `requireStateMatchesLog`. */
export function restoreMember(log: RecoveredLog, applied: number, initial: FirstMember): RestoredMember {
  if (log.start.data.length === 0) return freshMember(log, initial);
  const adopted = unrecordedSnapshot(log, applied);
  const start = adopted ?? log.start;
  const entries = (adopted === undefined ? log.entries : []).map((record) =>
    decodeEntry(record.entryKind, record, record.data),
  );
  const last = start.index + entries.length;
  const { alone } = initial;
  const mark = alone === undefined ? decodeLogMark(start.data) : markOf(alone, last);
  const { conf, members } = membersAt(mark, entries, applied);
  const { term, vote, commit } = log.hardState;
  const known = incarnationOf(start.data);
  const incarnation = known === 0n ? (initial.keptIncarnation ?? initial.incarnation) : known;
  const data = encodeLogMark(mark, incarnation);
  return {
    incarnation,
    isNew: last === 0 && term === 0,
    hardState: { term, vote: vote === 0n ? undefined : vote, commit: Math.min(commit, last) },
    snapshot: { index: start.index, term: start.term },
    entries,
    applied,
    conf,
    members,
    confIndex: Math.max(mark.confIndex, applied),
    firstRecords:
      adopted !== undefined
        ? [{ ...adopted, kind: "restored", data }]
        : known === 0n || alone !== undefined
          ? [{ ...log.start, kind: "compacted", data }]
          : [],
  };
}

/** A single-member configuration that supersedes every membership change in the log. */
function markOf(alone: Member, last: number): LogMark {
  return { conf: confOfMembers([alone]), members: [alone], confIndex: last };
}

/**
 * Detects a crash between installing a snapshot and recording it in the WAL, from the state machine's applied index.
 * The log's entries at or after that index may be different ones that were never committed.
 */
function unrecordedSnapshot(log: RecoveredLog, applied: number): MarkRecord | undefined {
  const mark = log.restoring;
  if (mark === undefined || applied !== mark.index) return undefined;
  if (applied === log.start.index) return undefined;
  return log.entries[applied - log.start.index - 1]?.term === mark.term ? undefined : mark;
}

function freshMember(log: RecoveredLog, { members, confIndex, incarnation }: FirstMember): RestoredMember {
  const conf = confOfMembers(members);
  const data = encodeLogMark({ conf, members, confIndex }, incarnation);
  const { term, vote } = log.hardState;
  return {
    incarnation,
    isNew: term === 0,
    hardState: { term, vote: vote === 0n ? undefined : vote, commit: 0 },
    snapshot: { index: 0, term: 0 },
    entries: [],
    applied: 0,
    conf,
    members,
    confIndex,
    firstRecords: [{ kind: "compacted", index: 0, term: 0, data }],
  };
}

/** Membership entries between the mark and the applied index took effect before the last stop. */
function membersAt(
  mark: LogMark,
  entries: readonly Entry[],
  applied: number,
): { conf: ConfState; members: readonly Member[] } {
  let { conf, members } = mark;
  for (const entry of entries) {
    if (entry.kind !== "membership" || entry.index <= mark.confIndex || entry.index > applied) continue;
    conf = applyConfChange(conf, entry.change);
    members = membersAfterEntry(members, entry.data);
  }
  return { conf, members };
}

function mismatch(what: string): AppError {
  return new AppError(
    "raft.state-mismatch",
    `the state does not belong to this log: ${what}. A copy of the data is incomplete, or another disk is mounted`,
  );
}
