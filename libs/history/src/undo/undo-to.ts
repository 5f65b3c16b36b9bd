// Plans `keelson undo OBJECT --to WHEN`: returns an object, or a namespace with its contents, to an earlier state.
import type { JsonObject } from "@keelson/api";
import { fieldAt, isTerminating, withField } from "../json.ts";
import { undoObjectsMax } from "../limits.ts";
import { displayName, isResource, keyOfRef, type ObjectRef } from "../object-ref.ts";
import { loadSpans, spansOf } from "../queries/diff.ts";
import { isRoutine, rowsForward, withContents } from "../queries/scope.ts";
import type { Reader } from "../reader.ts";
import type { UndoPlan } from "./plan.ts";
import { Planner, tooLarge } from "./planner.ts";
import { assignedFields, isDefaultAccount, isDerived } from "./restorable.ts";

export async function planUndoTo(reader: Reader, target: ObjectRef, revision: number): Promise<UndoPlan> {
  await reader.require(target);
  const planner = new Planner(reader);
  const scope = withContents({ object: target, namespace: "" });
  const isTarget = (ref: ObjectRef): boolean => keyOfRef(ref) === keyOfRef(target);
  const rows = Iterator.from(rowsForward(reader.index, scope, { after: revision, until: reader.index.revision }));
  const spans = spansOf(rows.filter((row) => !row.isStatus && (isTarget(row.ref) || !isRoutine(row.ref))));
  if (spans.length > undoObjectsMax) throw tooLarge();
  for (const { ref, before, after } of await loadSpans(reader, spans)) {
    const earlier = isTerminating(before) ? undefined : before;
    if (!isTarget(ref) && (isDerived(ref, earlier ?? after ?? {}) || (earlier === undefined && isDefaultAccount(ref))))
      continue;
    if (earlier === undefined) {
      if (after !== undefined) planner.delete(ref, after);
    } else if (after === undefined || isTerminating(after)) await planner.create(ref, earlier);
    else await planner.update(ref, [{ before: withAssignedFields(earlier, after), after }]);
  }
  if (isResource(target, "namespaces") && !(await reader.mayReadEverything()))
    planner.note(target, "only objects that you may read are restored");
  return planner.finish(`undo of ${displayName(target)} to revision ${revision}`, []);
}

function withAssignedFields(earlier: JsonObject, current: JsonObject): JsonObject {
  return assignedFields(earlier, current).reduce(
    (object: JsonObject, path) => withField(object, path, fieldAt(current, ...path)),
    earlier,
  );
}
