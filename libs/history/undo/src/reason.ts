// The reasons that an undo records with its writes.
import { displayName, type LoadedChange, type ObjectRef } from "@keelson/history";

export function reasonOfUndo(firstRevision: number): string {
  return `undo of ${firstRevision}`;
}

export function reasonOfReturn(target: ObjectRef, revision: number): string {
  return `undo of ${displayName(target)} to revision ${revision}`;
}

const rollbackPrefix = "rollback of a failed ";

export function reasonOfRollback(reason: string): string {
  return rollbackPrefix + reason;
}

/** A user's own reason may follow the colon. */
const undoReason = /^undo of (?:(\d+)|\S+ to revision (\d+))(?:$|: )/;

/** An earlier revision, after which this change has taken back what was written; undefined if it is not an undo's. */
export function revisionRestoredBy({ row, cause }: LoadedChange): number | undefined {
  const reason = cause.parent === undefined ? (cause.why ?? "") : "";
  // What a rollback takes back is the failed undo, whose own reason leads further.
  if (reason.startsWith(rollbackPrefix)) return row.revision - 1;
  const [, undone, returnedTo] = undoReason.exec(reason) ?? [];
  const revision = undone === undefined ? Number(returnedTo) : Number(undone) - 1;
  return revision < row.revision ? revision : undefined;
}

/** True if an undo, or the rollback of one, made this change. */
export function isByUndo(change: LoadedChange): boolean {
  return revisionRestoredBy(change) !== undefined;
}
