// What a member that has found damage leaves for its next process, which does the repair: `damage.json` in the data directory.
import { AppError } from "@keelson/base";
import { DamageError, type Disk } from "@keelson/ports";
import { checkedJson, hasValidChecksum } from "@keelson/replication";
import { readFields } from "../read-fields.ts";

/**
 * From the least to the most that is replaced:
 *
 * - `value`: single values, by a peer's.
 * - `log`: a record of the WAL, `peers.json` or `identity.json`.
 * - `database`: all of `data/`. The member keeps its ID and its vote.
 * - `member`: everything. It returns under a new ID.
 */
export const repairKinds = ["value", "log", "database", "member"] as const;
export type RepairKind = (typeof repairKinds)[number];

export type DamageNote = {
  /** The least repair that may do. */
  readonly kind: RepairKind;
  /** The code and the message of the error that showed the damage. */
  readonly code: string;
  readonly cause: string;
  /**
   * Whether the note stays until the repair is done. Damage that every start finds again needs no such note, and without
   * one a person can still put the files right.
   */
  readonly isLasting: boolean;
  /** The directory was empty, so the identity that it has by now is only that of the flags. */
  readonly wasEmpty?: boolean;
  /** The database has been set aside, and `data/` is an unfinished new one. */
  readonly isSetAside?: boolean;
  /** The hexadecimal ID under which the member was a learner. It has asked for its replacement, so it may be removed by now. */
  readonly lostLearner?: string;
};

export const damageNoteFile = "damage.json";

const kindsByCode: Readonly<Record<string, RepairKind>> = {
  "storage.damaged": "database",
  "wal.damaged": "log",
  "raft.peers-damaged": "log",
  "store.identity-damaged": "log",
  "wal.foreign": "member",
  "raft.data-lost": "member",
  "store.identity-missing": "log",
};

/** Undefined if the error is no sign of damage, or if no repair may be tried. */
export function noteOf(error: unknown, { isLasting }: Pick<DamageNote, "isLasting">): DamageNote | undefined {
  if (!(error instanceof AppError)) return undefined;
  const kind = kindOf(error);
  // Only a peer can tell that entries are lost, and that peer may be down at the next start.
  return (
    kind && { kind, code: error.code, cause: error.message, isLasting: isLasting || error.code === "raft.data-lost" }
  );
}

function kindOf(error: AppError): RepairKind | undefined {
  if (error instanceof DamageError && error.value !== undefined) return "value";
  if (error.code !== "raft.state-mismatch") return kindsByCode[error.code];
  const { older } = error.details;
  if (older === undefined) return undefined;
  return older === "log" ? "member" : "database";
}

export function noteFile(dataDir: string, note: DamageNote): { readonly path: string; readonly text: string } {
  return { path: `${dataDir}/${damageNoteFile}`, text: checkedJson(note) };
}

/** A note that is damaged itself could have said anything, so it counts as the worst. */
export async function readNote(disk: Disk, dataDir: string): Promise<DamageNote | undefined> {
  const path = `${dataDir}/${damageNoteFile}`;
  if (!(await disk.exists(path))) return undefined;
  const fields = await readFields(disk, path);
  if (hasValidChecksum(fields)) {
    const { checksum: _checksum, ...note } = fields;
    return note as DamageNote;
  }
  return { kind: "member", code: "raft.data-lost", cause: `${path} is damaged`, isLasting: true };
}

export async function removeNote(disk: Disk, dataDir: string): Promise<void> {
  await disk.remove(`${dataDir}/${damageNoteFile}`);
  await disk.syncDirectory(dataDir);
}

/** The error with which a member exits when nothing can repair it. */
export function unrepairable({ code, cause }: DamageNote, advice: string): AppError {
  return new AppError(code, `${cause}; ${advice}`);
}
