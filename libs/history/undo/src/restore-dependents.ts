// Restores what controllers removed because of a command: the contents of a namespace or definition, the dependents of a
// deleted owner and their references to it, and the claims of a StatefulSet that was scaled down.
import { controllerReference, isTerminating, type JsonObject, listAt, textAt } from "@keelson/api";
import {
  builtinRef,
  commandGapMs,
  isCustom,
  isOwnedBy,
  isResource,
  isRoutine,
  keyOfRef,
  type LoadedChange,
  loadSpans,
  type ObjectRef,
  type Reader,
  type Row,
  rowsForward,
  spansOf,
  startsDeletion,
  uidOf,
  whyLost,
} from "@keelson/history";
import { deletionOf } from "./deletion.ts";
import { noteEphemeralData } from "./ephemeral-data.ts";
import { type Planner, referredBy, uidIn } from "./planner.ts";
import { isByUndo } from "./reason.ts";
import { contentsOf, isDerived, isReplaceable } from "./restorable.ts";
import { managedEdit, revertObject } from "./revert-object.ts";
import { deletesClaims, hasOrdinal, ordinalOfClaim } from "./workloads.ts";

/** `deleted` are the command's deletions, oldest first, each with the object as it was before the command. */
export async function restoreDeleted(planner: Planner, deleted: readonly LoadedChange[]): Promise<void> {
  const { reader } = planner;
  const owners = new Set<string>();
  const restore = async (ref: ObjectRef, object: JsonObject, { isNamed = false } = {}): Promise<void> => {
    // Lost versions have no UID, and each gets its own conflict.
    if (whyLost(object) !== undefined) return planner.restore(ref, object);
    if (owners.has(uidOf(object))) return;
    owners.add(uidOf(object));
    await restoreOrLeave(planner, { ref, object, isNamed });
  };
  for (const { row, before } of deleted) if (before !== undefined) await restore(row.ref, before, { isNamed: true });
  for (const { row } of deleted) {
    const scope = contentsOf(row.ref);
    if (scope === undefined) continue;
    const range = { after: row.revision, until: removalOf(reader, row)?.revision ?? reader.revision };
    const rows = Iterator.from(rowsForward(reader.index, scope, range)).filter(
      (one) => one.key !== row.key && !isRoutine(one.ref),
    );
    for (const { ref, before, after } of await loadSpans(reader, await spansOf(reader, rows), range))
      if (before !== undefined && !isTerminating(before) && (after === undefined || isTerminating(after)))
        await restore(ref, before);
    if (!(await reader.mayReadEverything()))
      planner.note(row.ref, "incomplete", "only objects that you may read are restored");
  }
  const released: LoadedChange[] = [];
  const following = followingRows(reader, deleted);
  for (const change of await reader.load(following.filter(({ isByComponent }) => isByComponent))) {
    const { row, before, after } = change;
    if (before === undefined || !isOwnedBy(before, owners)) continue;
    if (startsDeletion(change)) await restore(row.ref, before);
    else if (after !== undefined && lostOwner(change, owners)) released.push(change);
  }
  released.push(...(await releasesByUndo(reader, following, owners)));
  released.sort((a, b) => a.row.id - b.row.id);
  for (const changes of Map.groupBy(released, ({ row }) => row.key).values())
    await restoreOwners(planner, changes, owners);
}

/** A built-in controller surely makes its objects again, so of those only one that the command names is mentioned. */
async function restoreOrLeave(
  planner: Planner,
  { ref, object, isNamed }: { readonly ref: ObjectRef; readonly object: JsonObject; readonly isNamed: boolean },
): Promise<void> {
  if (!isDerived(ref, object)) return planner.restore(ref, object, { isNamed });
  const controller = controllerReference(object);
  const owner = controller === undefined ? undefined : referredBy(planner.reader, ref, controller);
  const isOperators = controller !== undefined && (owner === undefined || isCustom(owner));
  if (isNamed || isOperators || isCustom(ref) || isResource(ref, "jobs.batch"))
    planner.note(ref, "left-to-controller", "is not restored: its controller replaces it if it is needed");
  if (isNamed) noteEphemeralData(planner, ref, object);
}

function removalOf(reader: Reader, deletion: Row): Row | undefined {
  const later = reader.changesOf(deletion.key).filter(({ id, type }) => id >= deletion.id && type === "delete");
  return [...later].at(-1);
}

/** The updates and the components' deletions near the deleted objects, until a while after the last of them was gone. */
function followingRows(reader: Reader, deleted: readonly LoadedChange[]): readonly Row[] {
  const [first] = deleted;
  if (first === undefined) return [];
  const namespaces = new Set(deleted.map(({ row }) => row.ref.namespace));
  const goneMs = deleted.reduce((last, { row }) => Math.max(last, removalOf(reader, row)?.timeMs ?? Infinity), 0);
  const rows: Row[] = [];
  for (const row of reader.index.forward(first.row.revision, reader.revision)) {
    if (row.timeMs > goneMs + commandGapMs) break;
    const isNear = namespaces.has("") || namespaces.has(row.ref.namespace);
    const mayConcernOwners = row.isByComponent ? row.type !== "create" : row.type === "update";
    if (mayConcernOwners && !row.isStatus && isNear && !isReplaceable(row.ref)) rows.push(row);
  }
  return rows;
}

/**
 * Returns the writes in which an interrupted undo removed references to these owners, as stale-dependents.ts plans it.
 * Operators update some objects all the time, so only the first update of each is read to see whether it is a dependent.
 */
async function releasesByUndo(
  reader: Reader,
  following: readonly Row[],
  owners: ReadonlySet<string>,
): Promise<readonly LoadedChange[]> {
  const updates = Map.groupBy(
    following.filter(({ isByComponent }) => !isByComponent),
    ({ key }) => key,
  );
  const firsts = await reader.load([...updates.values()].flatMap((rows) => rows.slice(0, 1)));
  const ofDependents = firsts.flatMap(({ row, before }) =>
    isOwnedBy(before, owners) ? (updates.get(row.key) ?? []) : [],
  );
  return (await reader.load(ofDependents)).filter((change) => isByUndo(change) && lostOwner(change, owners));
}

/** The garbage collector removes the reference from an orphan, and from an object that has another owner. */
function lostOwner({ before, after }: LoadedChange, owners: ReadonlySet<string>): boolean {
  const [had = [], has = []] = [before, after].map((one) => listAt(one, "metadata", "ownerReferences").map(uidIn));
  return had.some((uid) => owners.has(uid) && !has.includes(uid));
}

async function restoreOwners(
  planner: Planner,
  changes: readonly LoadedChange[],
  restored: ReadonlySet<string>,
): Promise<void> {
  const [first] = changes;
  if (first === undefined || restored.has(uidOf(first.before))) return;
  const { ref } = first.row;
  const current = await planner.reader.get(ref);
  const edits = changes.flatMap(({ before, after }) => (before && after ? { before, after } : []));
  if (uidOf(current) === uidOf(first.before) && !isTerminating(current)) return planner.update(ref, edits);
  const last = await collectedVersion(planner.reader, changes.at(-1) ?? first);
  if (last === undefined)
    return planner.note(ref, "incomplete", "outlived its owner, but has been deleted since, and is not restored");
  await restoreOrLeave(planner, { ref, object: revertObject(last, edits.map(managedEdit)).object, isNamed: false });
}

/** The object's last version, if it went with the owners that `release` left it. One more owner would have kept it. */
async function collectedVersion(
  reader: Reader,
  { row: { ref }, after }: LoadedChange,
): Promise<JsonObject | undefined> {
  const deletion = await deletionOf(reader, ref, uidOf(after));
  const remaining = new Set(listAt(after, "metadata", "ownerReferences").map(uidIn));
  if (deletion?.row.isByComponent !== true || !isOwnedBy(deletion.before, remaining)) return undefined;
  const namespace = builtinRef("namespaces", "", ref.namespace);
  if (ref.namespace === "" || !(await reader.mayGet(namespace))) return deletion.before;
  const stored = await reader.get(namespace);
  return stored === undefined || isTerminating(stored) ? undefined : deletion.before;
}

/** Restores the claims that `whenScaled: Delete` removed after this update of a StatefulSet. */
export async function restoreScaledClaims(planner: Planner, { row, before, after }: LoadedChange): Promise<void> {
  if (before === undefined || after === undefined || !deletesClaims(after, "whenScaled")) return;
  const { reader } = planner;
  const scope = { object: { ...row.ref, group: "", resource: "persistentvolumeclaims", name: "" }, namespace: "" };
  const rows = Iterator.from(rowsForward(reader.index, scope, { after: row.revision, until: reader.revision })).filter(
    ({ ref, isStatus }) => {
      const ordinal = ordinalOfClaim(before, ref.name);
      return !isStatus && ordinal !== undefined && hasOrdinal(before, ordinal) && !hasOrdinal(after, ordinal);
    },
  );
  for (const changes of Map.groupBy(await reader.load([...rows]), (change) => keyOfRef(change.row.ref)).values()) {
    const [first, deletion] = [changes[0], changes.find(startsDeletion)];
    const isScaledAway = textAt(controllerReference(deletion?.before), "kind") === "Pod";
    if (first?.before !== undefined && isScaledAway && deletion?.row.isByComponent === true)
      await planner.restore(first.row.ref, first.before);
  }
}
