// Plans the return from an object to the earlier one of its name, which was deleted: as an update where the API allows
// that, and otherwise by replacing the object once more.
import {
  controllerReference,
  fieldAt,
  formatApiVersion,
  isTerminating,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  type KubeObject,
  listAt,
  strategyOf,
  textAt,
} from "@keelson/api";
import {
  type Edit,
  isCustom,
  isResource,
  type ObjectRef,
  type Reader,
  resourceName,
  uidOf,
  withField,
} from "@keelson/history";
import { deletionOf } from "./deletion.ts";
import { type Planner, withOwners } from "./planner.ts";
import { isByUndo } from "./reason.ts";
import { assignedFields, contentsOf, hasFinished, isSnapshot } from "./restorable.ts";
import { managedEdit, revertObject } from "./revert-object.ts";
import { adoptsOrphans } from "./workloads.ts";

/** `before` is the deleted object, and `after` the one that took its name. Later changes to other fields stay. */
export async function returnToEarlier(planner: Planner, ref: ObjectRef, { before, after }: Edit): Promise<void> {
  const edit = { before: withAssignedFields(before, after), after };
  const current = await planner.reader.get(ref);
  // The fields of a claim or a snapshot do not say which data it has. `restore` finds that out.
  if (isSnapshot(ref) || isResource(ref, "persistentvolumeclaims")) await planner.restore(ref, before);
  else if (current === undefined || isTerminating(current)) return restoreAfterDeletion(planner, ref, edit);
  if (isSnapshot(ref) || current === undefined || isTerminating(current)) return;
  planner.successors.set(uidOf(before), uidOf(current));
  await planner.update(ref, [edit]);
  const { before: present, after: wanted } = planner.plannedFor(ref) ?? {};
  if (present === undefined || wanted === undefined) return;
  const field = mayBeReplaced(ref)
    ? immutableField(planner.reader, ref, { before: present, after: wanted })
    : undefined;
  if (field === undefined) {
    const remedy =
      "if the server rejects the change of an immutable field, delete it and undo again with --force. Its operator may delete its volumes with it";
    if (isCustom(ref)) planner.note(ref, "replaced", remedy);
    return;
  }
  if (hasFinished(ref, before)) {
    planner.cancel(ref);
    return planner.note(ref, "exists-again", "is another run of the same name, and is left as it is");
  }
  const keepsPods =
    adoptsOrphans(ref) && jsonEqual(fieldAt(present, "spec", "selector"), fieldAt(wanted, "spec", "selector"));
  const stored = withField(withField(wanted, ["status"], before["status"]), ["metadata", "uid"], uidOf(before));
  const pods = keepsPods
    ? ". Its pods stay"
    : fieldAt(present, "spec", "template") === undefined
      ? ""
      : ", with new pods";
  planner.successors.delete(uidOf(before));
  await planner.replace(ref, stored, {
    propagationPolicy: keepsPods ? "Orphan" : "Background",
    why: `${field} cannot be changed, so it is deleted and created again${pods}`,
  });
}

/** An undo that was interrupted in the middle of a replacement has deleted the object, and a second run creates it. */
async function restoreAfterDeletion(planner: Planner, ref: ObjectRef, edit: Edit): Promise<void> {
  const deletion = await deletionOf(planner.reader, ref, uidOf(edit.after));
  if (deletion?.before === undefined) return planner.conflict(ref, "has been deleted since", { isForceable: false });
  const { object } = revertObject(deletion.before, [managedEdit(edit)]);
  const stored = withField(
    withField(object, ["status"], edit.before["status"]),
    ["metadata", "uid"],
    uidOf(edit.before),
  );
  await planner.restore(ref, stored);
  if (!isByUndo(deletion) && planner.plannedFor(ref) !== undefined)
    planner.conflict(ref, `has been deleted since${await planner.lastChange(ref)}`, { isForceable: true });
}

/** False for objects whose deletion takes data or other objects with it. An undo never deletes one to change a field. */
export function mayBeReplaced(ref: ObjectRef): boolean {
  const holdsVolumeData = isResource(ref, "persistentvolumeclaims") || isResource(ref, "persistentvolumes");
  return !holdsVolumeData && !isSnapshot(ref) && contentsOf(ref) === undefined;
}

/** Returns a field for which validation rejects the update. The rules of custom resources show only in the dry run. */
function immutableField({ kinds }: Reader, ref: ObjectRef, { before, after }: Edit): string | undefined {
  const kind = kinds.all.find(
    (one) => resourceName(one) === resourceName(ref) && formatApiVersion(one) === textAt(before, "apiVersion"),
  );
  if (kind === undefined || isCustom(ref)) return undefined;
  // The allocator checks a Service's address, and not the strategy.
  const addresses = new Set([before, after].flatMap((one) => textAt(one, "spec", "clusterIP") || []));
  if (isResource(ref, "services") && addresses.size > 1) return "spec.clusterIP";
  const strategy = strategyOf(kind);
  const old = before as KubeObject;
  const [problem] = strategy.validateUpdate(strategy.prepareForUpdate(after as KubeObject, old, ""), old, "");
  return problem?.field;
}

/** Returns the earlier version with what the cluster has assigned to the present object, and with its owners. */
export function withAssignedFields(earlier: JsonObject, current: JsonObject): JsonObject {
  // Whether a Service is headless is its author's choice.
  const isHeadless = [earlier, current].some((one) => textAt(one, "spec", "clusterIP") === "None");
  return assignedFields(earlier, current)
    .filter(([, name = ""]) => !(isHeadless && name.startsWith("clusterIP")))
    .reduce(
      (object: JsonObject, path) => withField(object, path, fieldAt(current, ...path)),
      withOwners(earlier, ownersToReturnTo(earlier, current)),
    );
}

/** The earlier owners, but an object keeps its present controller, and an owner that has a new UID by now. */
function ownersToReturnTo(earlier: JsonObject, current: JsonObject): readonly JsonValue[] {
  const [had = [], has = []] = [earlier, current].map((one) => listAt(one, "metadata", "ownerReferences"));
  const isSame = (a: JsonValue, b: JsonValue): boolean =>
    ["kind", "name"].every((key) => textAt(a, key) === textAt(b, key));
  const controller = controllerReference(current);
  const kept = has.filter((one) => one === controller || had.some((other) => isSame(one, other)));
  const returning = had.filter((one) => !kept.some((other) => isSame(one, other)));
  return [...kept, ...returning.filter((one) => controller === undefined || one !== controllerReference(earlier))];
}
