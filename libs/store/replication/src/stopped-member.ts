// The WAL of a member that is not running: what it holds beyond the state machine, and its removal.
import type { Disk } from "@keelson/ports";
import { type LogOwner, parseSegmentName } from "@keelson/wal";
import type { CommittedEntry } from "./contract.ts";
import type { Member } from "./member.ts";
import { readCommitted } from "./read-committed.ts";
import { requireStateMatchesLog, restoreMember } from "./restore.ts";
import { WalFiles } from "./wal-files.ts";

export interface StoppedMemberOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly owner: LogOwner;
  /** The applied index of the member's state machine. */
  readonly appliedIndex: number;
}

export interface StoppedMember {
  /** The entries that the state machine has yet to apply. The whole log counts as committed. */
  readonly committed: readonly CommittedEntry[];
  /** The members after those entries. */
  readonly members: readonly Member[];
  /** Membership entries up to this index are included in `members`. */
  readonly confIndex: number;
}

/** Writes nothing. Throws AppError `wal.damaged`, `wal.foreign` or `raft.state-mismatch`. */
export async function readStoppedMember(options: StoppedMemberOptions): Promise<StoppedMember> {
  const { disk, directory, owner, appliedIndex } = options;
  // The size of a segment matters only to a writer.
  const log = await new WalFiles(disk, directory, 0).recover(owner);
  requireStateMatchesLog(log, appliedIndex);
  const withoutLog = { members: [], confIndex: 0, incarnation: 1n, keptIncarnation: undefined };
  const restored = restoreMember(log, appliedIndex, withoutLog);
  const lastIndex = restored.snapshot.index + restored.entries.length;
  const unapplied = restored.entries.filter(({ index }) => index > appliedIndex);
  const { committed, members } = readCommitted(unapplied, { ...restored, mark: new Uint8Array(0) });
  return { committed, members, confIndex: Math.max(restored.confIndex, lastIndex) };
}

/** Removes the segments, and no other file of the directory. Durable when it resolves. */
export async function removeLog(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory))
    if (parseSegmentName(name) !== undefined) await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}
