// An object can outlast its deleted owner: the garbage collector has not come to it yet, or cannot judge it because the
// owner's definition is gone. It names the former UID, so it would be deleted after the undo. The plan first removes that
// reference, and sets the new one at the end.
import { isTerminating, type JsonValue, listAt } from "@keelson/api";
import { keyOfRef, type ObjectRef } from "@keelson/history";
import { listAll, resourcesIn } from "./aftermath.ts";
import { type Planner, referredBy, uidIn, withOwners } from "./planner.ts";
import { managersOf } from "./revert-object.ts";

export async function keepStaleDependents(planner: Planner): Promise<void> {
  const { reader } = planner;
  const creations = planner.planned.flatMap(({ step }) => (step.action === "create" ? step : []));
  const formerUids = new Set(creations.map(({ formerUid }) => formerUid));
  const deleted = new Set(planner.planned.flatMap(({ step }) => (step.action === "delete" ? keyOfRef(step.ref) : [])));
  const namespaces = new Set(creations.map(({ ref }) => ref.namespace));
  for (const prefix of [...namespaces].flatMap((namespace) => resourcesIn(reader, namespace))) {
    for (const { ref, object } of await listAll(reader, prefix)) {
      const references = listAt(object, "metadata", "ownerReferences");
      const owners = references.filter((one) => formerUids.has(uidIn(one)));
      if (owners.length === 0 || isTerminating(object) || deleted.has(keyOfRef(ref))) continue;
      const removed = new Set([...owners, ...(await goneOwners(planner, ref, references))]);
      const released = withOwners(
        object,
        references.filter((one) => !removed.has(one)),
      );
      const why = "its owner comes back with a new UID";
      planner.change(
        ref,
        { from: object, to: released },
        { isEarly: true, why, owners, ownerManagers: managersOf(object) },
      );
    }
  }
}

/** If only such references remained, the garbage collector could delete the object before it gets the new one. */
async function goneOwners(planner: Planner, ref: ObjectRef, references: readonly JsonValue[]): Promise<JsonValue[]> {
  const gone: JsonValue[] = [];
  for (const reference of await planner.absentOwners(ref, references)) {
    const owner = referredBy(planner.reader, ref, reference);
    if (owner !== undefined && (await planner.reader.mayGet(owner))) gone.push(reference);
  }
  return gone;
}
