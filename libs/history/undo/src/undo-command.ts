// Plans `keelson undo REVISION`: takes back all that one command changed, and what its deletions took with them.
import { isTerminating, jsonEqual } from "@keelson/api";
import {
  changeOf,
  commandChanges,
  hideSensitive,
  type LoadedChange,
  loadRevision,
  type Reader,
  relatedObjectsMax,
  rowsOfLastObject,
  startsDeletion,
  uidOf,
  undoObjectsMax,
  whyLost,
  withheldError,
} from "@keelson/history";
import { checkFoundCreation } from "./found-creation.ts";
import { returnToEarlier } from "./earlier-object.ts";
import { finishPlan } from "./finish-plan.ts";
import { checkHelmRun, isHookRun } from "./helm-checks.ts";
import { checkLaterWrites } from "./later-writes.ts";
import type { PlanOptions, UndoPlan } from "./plan.ts";
import { Planner, tooLarge } from "./planner.ts";
import { consistently, type Creation, predecessorOf } from "./predecessor.ts";
import { reasonOfUndo } from "./reason.ts";
import { isDefaultAccount, withoutServerFields } from "./restorable.ts";
import { restoreDeleted, restoreScaledClaims } from "./restore-dependents.ts";

export async function planUndoCommand(reader: Reader, revision: number, options: PlanOptions = {}): Promise<UndoPlan> {
  const changes = await commandChanges(reader, await requestOf(reader, await loadRevision(reader, revision)));
  // Nothing but the command has been read so far.
  if (reader.lastWithheld > 0) throw withheldError("this undo");
  if (changes.length > undoObjectsMax) throw tooLarge();
  const planner = new Planner(reader);
  const deleted: LoadedChange[] = [];
  const creations: Creation[] = [];
  for (const own of Map.groupBy(changes, ({ row }) => row.key).values()) {
    const [first, deletion] = [own[0], own.find(startsDeletion)];
    if (first === undefined) continue;
    const isRecreated = own.findLast(({ row }) => row.type !== "update")?.row.type === "create";
    if (first.before === undefined || (isRecreated && isTerminating(first.before)))
      creations.push({ own, ref: first.row.ref, predecessor: await predecessorOf(reader, first) });
    else if (deletion !== undefined && !isRecreated) deleted.push({ ...deletion, before: first.before });
    else if (!own.some(isHookRun)) await undoEdits(planner, own);
  }
  for (const creation of consistently(creations)) await undoCreation(planner, creation);
  await restoreDeleted(
    planner,
    deleted.toSorted((a, b) => a.row.id - b.row.id),
  );
  for (const change of changes) await restoreScaledClaims(planner, change);
  await checkHelmRun(planner, changes);
  const described = await Promise.all(changes.map((change) => changeOf(reader, withoutSecretValues(change))));
  const first = changes[0]?.row.revision ?? revision;
  return finishPlan(planner, { ...options, reason: reasonOfUndo(first), changes: described, start: first - 1 });
}

/** A client asks for the values of Secrets in order to write them back. What it shows of the plan must not have them. */
function withoutSecretValues(change: LoadedChange): LoadedChange {
  return { ...change, ...hideSensitive(change.row.ref, change) };
}

/** The removal of an object that was marked for deletion stands for the request that marked it. */
async function requestOf(reader: Reader, change: LoadedChange): Promise<LoadedChange> {
  if (change.row.type !== "delete" || !isTerminating(change.before)) return change;
  const earlier = reader.index.changesOf(change.row.key).filter((row) => row.id < change.row.id && !row.isStatus);
  for (const row of earlier.take(relatedObjectsMax)) {
    const [loaded] = await reader.load([row]);
    if (loaded !== undefined && startsDeletion(loaded)) return loaded;
  }
  return change;
}

/** `kubectl replace --force` deletes and creates, which counts as one edit. */
async function undoEdits(planner: Planner, own: readonly LoadedChange[]): Promise<void> {
  const before = own[0]?.before;
  const last = own.at(-1);
  if (before === undefined || last?.after === undefined) return;
  const { ref } = last.row;
  if (own.some(({ row }) => row.type !== "update")) await returnToEarlier(planner, ref, { before, after: last.after });
  else
    await planner.update(
      ref,
      own.flatMap((one) => (one.before && one.after ? { before: one.before, after: one.after } : [])),
    );
  await checkLaterWrites(planner, last.row);
}

/** A creation that replaced a deleted object is a change of that. Any other is taken back by a deletion. */
async function undoCreation(planner: Planner, { own, predecessor }: Creation): Promise<void> {
  const last = own.at(-1);
  if (last?.after === undefined || isDefaultAccount(last.row.ref)) return;
  const { ref } = last.row;
  if (predecessor === undefined) return deleteCreated(planner, own);
  const earlier = `an earlier object of its name was deleted in revision ${predecessor.deletedIn}`;
  if (!predecessor.isReplaced) {
    await deleteCreated(planner, own);
    if (planner.plannedFor(ref) !== undefined)
      planner.note(ref, "earlier-object", `${earlier}. To bring that back next: keelson undo ${predecessor.deletedIn}`);
    return;
  }
  await returnToEarlier(planner, ref, { before: predecessor.object, after: last.after });
  await checkLaterWrites(planner, last.row);
  planner.note(ref, "replaced", `${earlier}, so it returns to that. To remove it altogether, use kubectl delete`);
}

async function deleteCreated(planner: Planner, own: readonly LoadedChange[]): Promise<void> {
  const { reader } = planner;
  const last = own.at(-1);
  const current = last && (await reader.get(last.row.ref));
  if (last === undefined || current === undefined) return;
  const { ref, revision } = last.row;
  const rows = rowsOfLastObject(reader, ref);
  const isLost = whyLost(last.after) !== undefined;
  if (isLost ? !rows.some(({ id }) => id === last.row.id) : uidOf(current) !== uidOf(last.after)) {
    const message = `was deleted, and this is another object of its name${await planner.lastChange(ref)}`;
    return planner.conflict(ref, message, { isForceable: false });
  }
  const [later] = await reader.visible(
    rows.filter((row) => row.revision > revision && !row.isByComponent && !row.isStatus && !row.mayBeReaction),
  );
  const isAsCreated = jsonEqual(withoutServerFields(current), withoutServerFields(last.after ?? {}));
  if (later !== undefined && !isAsCreated)
    planner.conflict(ref, `was changed since, by ${later.user} in revision ${later.revision}`, { isForceable: true });
  checkFoundCreation(planner, own[0]);
  planner.delete(ref, current);
}
