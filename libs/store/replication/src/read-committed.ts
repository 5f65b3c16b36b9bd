// Decodes a batch of committed entries in one pass: the input for the state machine, the entries that this process is
// waiting for, and the resulting member list. Used by `raft-member.ts`.
import { emptyBytes, logIndex, term as toTerm } from "@keelson/base";
import type { Entry } from "@keelson/raft";
import type { RecoveredLog } from "@keelson/wal";
import type { CommittedEntry } from "./contract.ts";
import { decodeEntry } from "./entry-kinds.ts";
import type { Member } from "./member.ts";
import { membersAfterEntry } from "./membership.ts";
import { payloadOf, sequenceFor } from "./proposals.ts";

export interface CommittedBatch {
  readonly committed: readonly CommittedEntry[];
  /** Sequences of this process's own proposals, each followed by the index of its entry. */
  readonly own: readonly number[];
  readonly members: readonly Member[];
}

export function readCommitted(
  entries: readonly Entry[],
  before: {
    /** The prefix of the entries that this process proposes. */
    readonly mark: Uint8Array;
    readonly members: readonly Member[];
    /** Membership entries up to here are in `members` already. */
    readonly confIndex: number;
  },
): CommittedBatch {
  const committed: CommittedEntry[] = [];
  const own: number[] = [];
  let { members } = before;
  for (const { kind, index, term, data } of entries) {
    const sequence = sequenceFor(before.mark, data);
    if (sequence !== undefined) own.push(sequence, index);
    if (kind === "membership" && index > before.confIndex) members = membersAfterEntry(members, data);
    committed.push({
      index: logIndex(index),
      term: toTerm(term),
      kind,
      payload: kind === "command" ? (payloadOf(data) ?? emptyBytes) : emptyBytes,
      own: sequence !== undefined,
    });
  }
  return { committed, own, members };
}

/** All entries of a recovered WAL, committed or not. For tools that read a stopped member's data. */
export function loggedEntries(log: RecoveredLog): readonly CommittedEntry[] {
  const entries = log.entries.map((record) => decodeEntry(record.entryKind, record, record.data));
  return readCommitted(entries, { mark: emptyBytes, members: [], confIndex: Number.MAX_SAFE_INTEGER }).committed;
}
