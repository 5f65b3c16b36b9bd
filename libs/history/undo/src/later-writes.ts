// Detects ABA conflicts: later writes changed a field, then set it back to the value of the command being undone.
// Comparing values would miss them, and the undo would overwrite the last write.
import {
  changedPaths,
  type Field,
  findOrigins,
  formatPath,
  type LoadedChange,
  type ObjectRef,
  type Reader,
  type Row,
} from "@keelson/history";
import type { Planner } from "./planner.ts";
import { revisionRestoredBy } from "./reason.ts";
import { withoutServerFields } from "./restorable.ts";

/** Reports a conflict if the planned update sets back a field that was written after `last`, the command's last change. */
export async function checkLaterWrites(planner: Planner, { key, ref, revision }: Row): Promise<void> {
  const { reader } = planner;
  const { before, after } = planner.plannedFor(ref) ?? {};
  if (before === undefined || after === undefined || planner.hasConflict(ref)) return;
  if (reader.changesOf(key).find(({ isStatus }) => !isStatus)?.revision === revision) return;
  const fields = changedPaths(withoutServerFields(before), withoutServerFields(after)).map((path) => ({ path }));
  const found = await laterWrite(reader, ref, { fields, since: revision });
  if (found === undefined) return;
  const { user, revision: later } = found.change.row;
  const message = `${formatPath(found.field.path)} was changed, and set to this value again in revision ${later}, by ${user}`;
  planner.conflict(ref, message, { isForceable: true });
}

/** A change that an undo has taken back does not count, and neither does that undo. */
async function laterWrite(
  reader: Reader,
  ref: ObjectRef,
  { fields, since }: { readonly fields: readonly Field[]; readonly since: number },
): Promise<{ readonly field: Field; readonly change: LoadedChange } | undefined> {
  const origins = await findOrigins(reader, ref, fields);
  const later = fields.flatMap((field, index) => {
    const change = origins[index]?.change;
    return change !== undefined && change.row.revision > since ? { field, change } : [];
  });
  for (const [restored, some] of Map.groupBy(later, ({ change }) => revisionRestoredBy(change))) {
    if (restored === undefined) return some[0];
    if (restored <= since) continue;
    const found = await laterWrite(reader.at(restored), ref, { fields: some.map(({ field }) => field), since });
    if (found !== undefined) return found;
  }
  return undefined;
}
