// The WAL of a member that is not running: what it holds beyond the state machine, and its removal.
import { AppError } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { type LogOwner, parseSegmentName, sectorBytes, segmentOwner } from "@keelson/wal";
import type { CommittedEntry } from "./contract.ts";
import type { Member } from "./member.ts";
import { readCommitted } from "./read-committed.ts";
import { requireStateMatchesLog, restoreMember } from "./restore.ts";
import { WalFiles } from "./wal-files.ts";

const withoutLog = { members: [], confIndex: 0, incarnation: 1n, keptIncarnation: undefined };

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
  const restored = restoreMember(log, appliedIndex, withoutLog);
  const lastIndex = restored.snapshot.index + restored.entries.length;
  const unapplied = restored.entries.filter(({ index }) => index > appliedIndex);
  const { committed, members } = readCommitted(unapplied, { ...restored, mark: new Uint8Array(0) });
  return { committed, members, confIndex: Math.max(restored.confIndex, lastIndex) };
}

export interface StoppedLog {
  /** The log begins after this index. */
  readonly startIndex: number;
  /** The entries that are known to be committed. */
  readonly committed: readonly CommittedEntry[];
  /** The members after those entries. */
  readonly members: readonly Member[];
}

/** The log of a member whose state is lost. Writes nothing. Throws AppError `wal.damaged`, `wal.foreign` or `raft.data-lost`. */
export async function readStoppedLog(options: Omit<StoppedMemberOptions, "appliedIndex">): Promise<StoppedLog> {
  const log = await new WalFiles(options.disk, options.directory, 0).recover(options.owner);
  const restored = restoreMember(log, log.start.index, withoutLog);
  // Replaying it would make an empty store look like a repaired one.
  if (restored.isNew)
    throw new AppError("raft.data-lost", `the database is damaged, and ${options.directory} has no log`);
  const known = restored.entries.filter(({ index }) => index <= restored.hardState.commit);
  const { committed, members } = readCommitted(known, { ...restored, mark: new Uint8Array(0) });
  return { startIndex: log.start.index, committed, members };
}

/** The member that the first intact segment head names; undefined if there is none. */
export async function readLogOwner(disk: Disk, directory: string): Promise<LogOwner | undefined> {
  for (const name of (await disk.exists(directory)) ? await disk.list(directory) : []) {
    const sequence = parseSegmentName(name);
    if (sequence === undefined) continue;
    const file = await disk.open(`${directory}/${name}`, { readOnly: true });
    const owner = segmentOwner(await file.read(0, sectorBytes).finally(() => file.close()), sequence);
    if (owner !== undefined) return owner;
  }
  return undefined;
}

/** Removes the segments, and no other file of the directory. Durable when it resolves. */
export async function removeLog(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory))
    if (parseSegmentName(name) !== undefined) await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}
