// A deleted object's name may be taken again: by an operator that made it again, by a person, or by an earlier run of this
// undo that was interrupted. This file compares such a successor with the deleted object, and lets it stand in for that.
import { fieldAt, isTerminating, jsonEqual, type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import {
  changedPaths,
  displayName,
  keyOfRef,
  type ObjectRef,
  withoutBookkeeping,
  withoutFields,
} from "@keelson/history";
import { mayBeReplaced, returnToEarlier } from "./earlier-object.ts";
import type { UndoStep } from "./plan.ts";
import { type Planner, type TakenName, uidIn } from "./planner.ts";
import { isByUndo } from "./reason.ts";
import { assignedFields, bodyOf, isDefaultAccount, progressOf, runsOnce } from "./restorable.ts";
import { managersOf } from "./revert-object.ts";

/** Plans or notes what becomes of each object that has the name of a deleted one. restore-claims.ts does that for claims. */
export async function compareSuccessors(planner: Planner): Promise<void> {
  for (const taken of planner.takenNames.values()) {
    const { ref, former, current, isNamed } = taken;
    // Saying that two Secrets are equal would tell the earlier values to a caller who may not read them.
    const isComparable = (await planner.whyUnreadable(ref, [former])) === undefined;
    if (isComparable && changedPaths(comparable(ref, former), comparable(ref, current)).length === 0)
      planner.note(ref, "already-back", "exists again, with the same contents");
    else if (await isLeftSuspended(planner, taken)) resume(planner, taken);
    else if (isNamed && mayBeReplaced(ref) && !runsOnce(ref) && !isDefaultAccount(ref)) await overwrite(planner, taken);
    else planner.note(ref, "exists-again", `exists again, and is left as it is${remedyFor(taken)}`);
  }
}

function comparable(ref: ObjectRef, object: JsonObject): JsonObject {
  return withoutBookkeeping(withoutFields(bodyOf(ref, object), assignedFields(object)), { hasStatus: false });
}

async function overwrite(planner: Planner, { ref, former, current }: TakenName): Promise<void> {
  await returnToEarlier(planner, ref, { before: former, after: current });
  if (planner.plannedFor(ref) === undefined) return;
  const message = `exists again with other contents${await planner.lastChange(ref)}`;
  planner.conflict(ref, message, { isForceable: true });
}

/** An undo creates a Job suspended, and resumes it when it has its progress. True if it stopped in between. */
async function isLeftSuspended({ reader }: Planner, { ref, former, current }: TakenName): Promise<boolean> {
  const isSuspended = (job: JsonObject): boolean => fieldAt(job, "spec", "suspend") === true;
  if (progressOf(ref, former) === undefined || isSuspended(former) || !isSuspended(current)) return false;
  const row = reader.changesOf(keyOfRef(ref)).find(({ isStatus }) => !isStatus);
  const [last] = await reader.load(row === undefined ? [] : [row]);
  return last?.row.type === "create" && isByUndo(last);
}

/** The step has no edits, so a client that does not know `progress` leaves the Job suspended. */
function resume(planner: Planner, { ref, former, current }: TakenName): void {
  const why = "an earlier undo created it, and did not get as far as resuming it";
  planner.change(ref, { from: current, to: current }, { why, progress: progressOf(ref, former) ?? {} });
}

function remedyFor({ ref, former }: TakenName): string {
  const revision = textAt(former, "metadata", "resourceVersion");
  if (runsOnce(ref) || !mayBeReplaced(ref) || revision === "") return "";
  const where = ref.namespace === "" ? "" : ` -n ${ref.namespace}`;
  return `. To give it the earlier contents: keelson undo ${displayName(ref)}${where} --to ${revision}`;
}

/** True if an undo created the object that has this name now. */
export async function wasCreatedByUndo({ reader }: Planner, ref: ObjectRef): Promise<boolean> {
  const row = reader.changesOf(keyOfRef(ref)).find(({ type }) => type === "create");
  const [creation] = await reader.load(row === undefined ? [] : [row]);
  return creation !== undefined && isByUndo(creation);
}

/** Makes the references to deleted objects name their successors. This runs after all steps are planned. */
export async function linkSuccessors(planner: Planner): Promise<void> {
  await addMissingOwners(planner);
  planner.planned = planner.planned.flatMap((planned) => {
    const { step, before, after } = planned;
    if (step.action === "delete") return planned;
    const formerUids = [...(step.owners ?? []).map(uidIn), ...(step.claimUid === undefined ? [] : [step.claimUid])];
    const links = formerUids.flatMap((uid) => {
      const successor = planner.successors.get(uid);
      return successor === undefined ? [] : [[uid, successor] as const];
    });
    if (links.length === 0) return planned;
    const linked = { ...step, successors: Object.fromEntries(links) };
    return jsonEqual(before, after) && hasItsOwners(linked, before) ? [] : { ...planned, step: linked };
  });
}

/** An undo sets owner references last, so the objects that an interrupted one created lack them. */
async function addMissingOwners(planner: Planner): Promise<void> {
  const created = new Set(planner.planned.flatMap(({ step }) => (step.action === "create" ? step.formerUid : [])));
  for (const { ref, former, current } of planner.takenNames.values()) {
    const present = listAt(current, "metadata", "ownerReferences");
    const owners = listAt(former, "metadata", "ownerReferences").filter(
      (owner) =>
        (created.has(uidIn(owner)) || planner.successors.has(uidIn(owner))) &&
        !present.some((one) => isSameOwner(one, owner)),
    );
    if (owners.length === 0 || isTerminating(current) || planner.plannedFor(ref) !== undefined) continue;
    if (!(await wasCreatedByUndo(planner, ref))) continue;
    const why = "an earlier undo created it, and did not get as far as its owners";
    planner.change(ref, { from: current, to: current }, { why, owners, ownerManagers: managersOf(former) });
  }
}

function isSameOwner(a: JsonValue, b: JsonValue): boolean {
  return textAt(a, "kind") === textAt(b, "kind") && textAt(a, "name") === textAt(b, "name");
}

/** True if the step only gives the object owners, and the object has these already. */
function hasItsOwners(step: Exclude<UndoStep, { action: "delete" }>, object: JsonObject | undefined): boolean {
  const present = new Set(listAt(object, "metadata", "ownerReferences").map(uidIn));
  return (
    step.claimUid === undefined &&
    (step.owners ?? []).every((owner) => present.has(step.successors?.[uidIn(owner)] ?? ""))
  );
}
