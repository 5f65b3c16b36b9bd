// Plans `keelson undo OBJECT --to WHEN`: returns an object, or a namespace with its contents, to an earlier state.
import { isTerminating } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  displayName,
  type Found,
  hasHookAnnotation,
  isResource,
  isRoutine,
  keyOfRef,
  type LoadedChange,
  loadSpans,
  type ObjectRef,
  type Reader,
  rowsForward,
  spansOf,
  uidOf,
  undoObjectsMax,
  whyLost,
  withContents,
} from "@keelson/history";
import { checkFoundCreation } from "./found-creation.ts";
import { returnToEarlier, withAssignedFields } from "./earlier-object.ts";
import { noteEphemeralData } from "./ephemeral-data.ts";
import { finishPlan } from "./finish-plan.ts";
import { noteHook } from "./helm-checks.ts";
import type { PlanOptions, UndoPlan } from "./plan.ts";
import { Planner, tooLarge } from "./planner.ts";
import { reasonOfReturn } from "./reason.ts";
import { isDefaultAccount, isDerived, runsOnce } from "./restorable.ts";
import { wasCreatedByUndo } from "./successors.ts";

/** Throws AppError `history.not-found` if no such object exists, or has existed since. */
export async function planUndoTo(
  reader: Reader,
  target: ObjectRef,
  revision: number,
  options: PlanOptions = {},
): Promise<UndoPlan> {
  await reader.require(target);
  await requireKnown(reader, target);
  const planner = new Planner(reader);
  const scope = withContents({ object: target, namespace: "" });
  const isTarget = (ref: ObjectRef): boolean => keyOfRef(ref) === keyOfRef(target);
  const range = { after: revision, until: reader.index.revision };
  const rows = Iterator.from(rowsForward(reader.index, scope, range));
  const spans = await spansOf(
    reader,
    rows.filter((row) => !row.isStatus && (isTarget(row.ref) || !isRoutine(row.ref))),
  );
  if (spans.length > undoObjectsMax) throw tooLarge();
  const ends = await loadSpans(reader, spans, range);
  const isToDelete = ({ ref, before, after }: (typeof ends)[number]): boolean =>
    after !== undefined &&
    (before === undefined || isTerminating(before)) &&
    (isTarget(ref) || !(isDerived(ref, after) || isDefaultAccount(ref)));
  const creations = await creationsOf(
    reader,
    ends.filter(isToDelete).map(({ ref }) => ref),
  );
  for (const { ref, before, after } of ends) {
    const earlier = isTerminating(before) ? undefined : before;
    const isSame = uidOf(earlier) === uidOf(after);
    if (!isTarget(ref) && isDerived(ref, earlier ?? after ?? {})) {
      if (earlier !== undefined && (!isSame || isTerminating(after))) noteEphemeralData(planner, ref, earlier);
      continue;
    }
    if (!isTarget(ref) && earlier === undefined && isDefaultAccount(ref)) continue;
    if (!isSame && runsOnce(ref) && hasHookAnnotation(after)) noteHook(planner, ref);
    if (earlier === undefined) {
      if (after !== undefined)
        deleteAsNew(planner, { ref, object: after }, { revision, creation: creations.get(keyOfRef(ref)) });
    } else if (after === undefined || isTerminating(after)) await planner.restore(ref, earlier);
    else if (!isSame && runsOnce(ref) && (await wasCreatedByUndo(planner, ref))) await planner.restore(ref, earlier);
    else if (!isSame && runsOnce(ref))
      planner.note(ref, "exists-again", "is another run of the same name, and is left as it is");
    else if (isSame || isDefaultAccount(ref) || whyLost(earlier) !== undefined)
      await planner.update(ref, [{ before: withAssignedFields(earlier, after), after }]);
    else {
      await returnToEarlier(planner, ref, { before: earlier, after });
      if (planner.plannedFor(ref) !== undefined)
        planner.note(ref, "replaced", "is another object of the same name, which gets the earlier one's fields");
    }
  }
  if (isResource(target, "namespaces") && !(await reader.mayReadEverything()))
    planner.note(target, "incomplete", "only objects that you may read are restored");
  const reason = reasonOfReturn(target, revision);
  return finishPlan(planner, { ...options, reason, changes: [], start: revision });
}

async function requireKnown(reader: Reader, target: ObjectRef): Promise<void> {
  const [last] = await reader.load([...reader.changesOf(keyOfRef(target)).take(1)]);
  if (last !== undefined || (await reader.get(target)) !== undefined) return;
  const where = target.namespace === "" ? "" : ` in the namespace ${JSON.stringify(target.namespace)}`;
  throw new AppError("history.not-found", `there is no ${displayName(target)}${where}, now or in the history`);
}

/** The latest creation of each object, by key, unless the caller may not see it. They are read in batches. */
async function creationsOf(reader: Reader, refs: readonly ObjectRef[]): Promise<ReadonlyMap<string, LoadedChange>> {
  const rows = refs.flatMap((ref) => reader.changesOf(keyOfRef(ref)).find(({ type }) => type === "create") ?? []);
  return new Map((await reader.load(rows)).map((creation) => [creation.row.key, creation]));
}

function deleteAsNew(
  planner: Planner,
  { ref, object }: Found,
  { revision, creation }: { readonly revision: number; readonly creation: LoadedChange | undefined },
): void {
  checkFoundCreation(planner, creation);
  const by = creation === undefined ? "" : `: ${creation.row.user} created it in revision ${creation.row.revision}`;
  planner.delete(ref, object, { why: `it did not exist at revision ${revision}${by}` });
}
