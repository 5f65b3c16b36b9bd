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

/** Throws AppError `raft.state-mismatch` when the state machine cannot belong to this log. `details.older` says which of the two lacks entries. */
export function requireStateMatchesLog(log: RecoveredLog, applied: number): void {
  if (log.start.data.length === 0) {
    if (applied > 0) throw mismatch("log", `its applied index is ${applied}, but there is no log`);
    return;
  }
  if (unrecordedSnapshot(log, applied) !== undefined) return;
  const last = log.start.index + log.entries.length;
  if (applied > last) throw mismatch("log", `its applied index is ${applied}, but the log ends at ${last}`);
  if (applied < log.start.index)
    throw mismatch("state", `its applied index is ${applied}, but the log starts after ${log.start.index}`);
}

/** The log and the applied index must have passed `requireStateMatchesLog`. */
export function restoreMember(log: RecoveredLog, applied: number, initial: FirstMember): RestoredMember {
  const hasLog = log.start.data.length > 0;
  const adopted = unrecordedSnapshot(log, applied);
  const start = adopted ?? log.start;
  const records = hasLog && adopted === undefined ? log.entries : [];
  const entries = records.map((record) => decodeEntry(record.entryKind, record, record.data));
  const last = start.index + entries.length;
  const { alone } = initial;
  let mark = markOf(initial.members, initial.confIndex);
  if (hasLog) mark = alone === undefined ? decodeLogMark(start.data) : markOf([alone], last);
  const stored = incarnationOf(start.data);
  // A member whose log is gone must get a new incarnation, even if `peers.json` is still there.
  const kept = hasLog ? initial.keptIncarnation : undefined;
  const incarnation = stored === 0n ? (kept ?? initial.incarnation) : stored;
  const data = encodeLogMark(mark, incarnation);
  const firstRecords: WalRecord[] = [];
  if (adopted !== undefined) firstRecords.push({ ...adopted, kind: "restored", data });
  else if (stored === 0n || alone !== undefined) firstRecords.push({ ...log.start, kind: "compacted", data });
  const { term, vote, commit } = log.hardState;
  return {
    incarnation,
    isNew: last === 0 && term === 0,
    hardState: { term, vote: vote === 0n ? undefined : vote, commit: Math.min(commit, last) },
    snapshot: { index: start.index, term: start.term },
    entries,
    applied,
    ...membersAt(mark, entries, applied),
    confIndex: Math.max(mark.confIndex, applied),
    firstRecords,
  };
}

/** These members supersede every membership change in the log up to `confIndex`. */
function markOf(members: readonly Member[], confIndex: number): LogMark {
  return { conf: confOfMembers(members), members, confIndex };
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

/** Membership entries between the mark and the applied index took effect before the last stop. */
function membersAt(mark: LogMark, entries: readonly Entry[], applied: number): Pick<LogMark, "conf" | "members"> {
  let { conf, members } = mark;
  for (const entry of entries) {
    if (entry.kind !== "membership" || entry.index <= mark.confIndex || entry.index > applied) continue;
    conf = applyConfChange(conf, entry.change);
    members = membersAfterEntry(members, entry.data);
  }
  return { conf, members };
}

function mismatch(older: "log" | "state", what: string): AppError {
  return new AppError("raft.state-mismatch", `the state does not belong to this log: ${what}`, { details: { older } });
}
