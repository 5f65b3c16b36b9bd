// Plans `keelson undo REVISION`: takes back all that one command changed, and what its deletions took with them.
import { jsonEqual, type JsonObject } from "@keelson/api";
import { changeOf } from "../change.ts";
import { isTerminating } from "../json.ts";
import { commandGapMs, relatedObjectsMax, undoObjectsMax } from "../limits.ts";
import { displayName, isResource, type ObjectRef } from "../object-ref.ts";
import { isOwnedBy, uidOf } from "../owners.ts";
import { rowsOfLastObject } from "../queries/blame.ts";
import { loadSpans, spansOf } from "../queries/diff.ts";
import { isRoutine, rowsForward, type Scope } from "../queries/scope.ts";
import { commandChanges, loadRevision } from "../queries/show.ts";
import { startsDeletion } from "../queries/why.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import type { UndoPlan } from "./plan.ts";
import { Planner, tooLarge } from "./planner.ts";
import { isDefaultAccount, isDerived, withoutServerFields } from "./restorable.ts";

export async function planUndoCommand(reader: Reader, revision: number): Promise<UndoPlan> {
  const changes = await commandChanges(reader, await requestOf(reader, await loadRevision(reader, revision)));
  if (changes.length > undoObjectsMax) throw tooLarge();
  const planner = new Planner(reader);
  const byObject = Map.groupBy(changes, ({ row }) => row.key);
  const deleted: LoadedChange[] = [];
  for (const own of byObject.values()) {
    const [first, deletion] = [own[0], own.find(startsDeletion)];
    if (first === undefined) continue;
    const isRecreated = own.at(-1)?.row.type === "create";
    if (first.before === undefined) await undoCreation(reader, planner, { own, keys: new Set(byObject.keys()) });
    else if (deletion !== undefined && !isRecreated) deleted.push({ ...deletion, before: first.before });
    else await planner.update(first.row.ref, editsOf(own));
  }
  for (const deletion of deleted) await undoDeletion(reader, planner, deletion);
  await restoreDependents(reader, planner, deleted);
  const described = await Promise.all(changes.map((change) => changeOf(reader, change)));
  return planner.finish(`undo of ${changes[0]?.row.revision ?? revision}`, described);
}

/** The removal of an object that was marked for deletion stands for the request that marked it. */
async function requestOf(reader: Reader, change: LoadedChange): Promise<LoadedChange> {
  if (change.row.type !== "delete" || !isTerminating(change.before)) return change;
  const earlier = reader.index.changesOf(change.row.key).filter((row) => row.id < change.row.id && !row.isStatus);
  return (await reader.load([...earlier.take(relatedObjectsMax)])).find(startsDeletion) ?? change;
}

/** `kubectl replace --force` deletes and creates, which counts as one edit. */
function editsOf(own: readonly LoadedChange[]): { before: JsonObject; after: JsonObject }[] {
  const [before, after] = [own[0]?.before, own.at(-1)?.after];
  if (own.some(({ row }) => row.type !== "update")) return before && after ? [{ before, after }] : [];
  return own.flatMap((change) => (change.before && change.after ? { before: change.before, after: change.after } : []));
}

async function undoCreation(
  reader: Reader,
  planner: Planner,
  { own, keys }: { readonly own: readonly LoadedChange[]; readonly keys: ReadonlySet<string> },
): Promise<void> {
  const last = own.at(-1);
  const current = last?.after && (await reader.get(last.row.ref));
  if (last === undefined || current === undefined) return;
  const { ref, revision } = last.row;
  const later = rowsOfLastObject(reader, ref).find(
    (row) => row.revision > revision && !row.isByComponent && !row.isStatus && !row.mayBeReaction,
  );
  const isAsCreated = jsonEqual(withoutServerFields(current), withoutServerFields(last.after ?? {}));
  if (later !== undefined && !isAsCreated)
    planner.conflict(ref, `was changed since, by ${later.user} in revision ${later.revision}`, { isForceable: true });
  const scope = contentsOf(ref);
  const spans = spansOf(
    scope === undefined ? [] : rowsForward(reader.index, scope, { after: revision, until: Infinity }),
  );
  const added = spans.filter(({ first }) => !keys.has(first.key) && !first.isByComponent && !isRoutine(first.ref));
  if (added.length > 0) {
    const [example] = await reader.load(added.slice(0, relatedObjectsMax).map(({ first }) => first));
    const named = example === undefined ? "" : `, such as ${displayName(example.row.ref)}`;
    planner.conflict(ref, `deleting it also deletes objects that were added since${named}`, { isForceable: true });
  }
  if (!isDefaultAccount(ref)) planner.delete(ref, current);
}

async function undoDeletion(reader: Reader, planner: Planner, { row, before }: LoadedChange): Promise<void> {
  if (before === undefined) return;
  if (isDerived(row.ref, before))
    return planner.note(row.ref, "is not restored: its controller replaces it if it is needed");
  await planner.create(row.ref, before);
  const scope = contentsOf(row.ref);
  if (scope === undefined) return;
  const removals = reader.index.changesOf(row.key).filter((one) => one.type === "delete" && one.id >= row.id);
  const range = { after: row.revision, until: [...removals].at(-1)?.revision ?? row.revision };
  const rows = Iterator.from(rowsForward(reader.index, scope, range)).filter(
    (one) => one.key !== row.key && !isRoutine(one.ref),
  );
  for (const { ref, before: object, after } of await loadSpans(reader, spansOf(rows)))
    if (object !== undefined && after === undefined && !isTerminating(object) && !isDerived(ref, object))
      await planner.create(ref, object);
  if (!(await reader.mayReadEverything())) planner.note(row.ref, "only objects that you may read are restored");
}

/** What is deleted together with a Namespace or a CustomResourceDefinition. */
function contentsOf(ref: ObjectRef): Scope | undefined {
  if (isResource(ref, "namespaces")) return { object: undefined, namespace: ref.name };
  if (!isResource(ref, "customresourcedefinitions.apiextensions.k8s.io")) return undefined;
  const [resource = "", ...group] = ref.name.split(".");
  return { object: { group: group.join("."), resource, namespace: "", name: "" }, namespace: "" };
}

/** Resources that the garbage collector deletes in large numbers, and that are never restored with an owner. */
const replaceable: ReadonlySet<string> = new Set([
  "pods",
  "replicasets",
  "controllerrevisions",
  "endpointslices",
  "events",
]);

/** Restores what the garbage collector deleted after its owner, unless the owner's controller can create it again. */
async function restoreDependents(reader: Reader, planner: Planner, deleted: readonly LoadedChange[]): Promise<void> {
  const [first] = deleted;
  if (first === undefined) return;
  const namespaces = new Set(deleted.map(({ row }) => row.ref.namespace));
  const candidates: Row[] = [];
  for (const row of reader.index.forward(first.row.revision)) {
    if (row.timeMs > first.row.timeMs + commandGapMs || candidates.length >= undoObjectsMax) break;
    const isNear = namespaces.has("") || namespaces.has(row.ref.namespace);
    if (row.type === "delete" && row.isByComponent && isNear && !replaceable.has(row.ref.resource))
      candidates.push(row);
  }
  const owners = new Set(deleted.map(({ before }) => uidOf(before)));
  for (const { row, before } of await reader.load(candidates)) {
    if (before === undefined || !isOwnedBy(before, owners)) continue;
    owners.add(uidOf(before));
    if (!isDerived(row.ref, before)) await planner.create(row.ref, before);
  }
}
