// Brings deleted VolumeSnapshots back. Creating one again as it was would take a new snapshot of today's data under the old
// name. So a retained snapshot is imported by its handle, as a pre-provisioned one, and any other is reported as gone.
import { isTerminating, type JsonObject, objectAt, textAt } from "@keelson/api";
import {
  displayName,
  type Found,
  isResource,
  keyOfRef,
  type ObjectRef,
  uidOf,
  withField,
  withoutFields,
} from "@keelson/history";
import { lastVersionOf } from "./deletion.ts";
import type { Planner } from "./planner.ts";

const group = "snapshot.storage.k8s.io";

/** Plans each deleted snapshot and content. A content comes first, because its snapshot names it. */
export async function restoreSnapshots(planner: Planner): Promise<void> {
  const isContent = ({ ref }: Found): boolean => isResource(ref, `volumesnapshotcontents.${group}`);
  const deleted = [...planner.snapshots.values()];
  for (const found of [...deleted.filter(isContent), ...deleted.filter((one) => !isContent(one))]) {
    const { ref, object } = found;
    const current = await planner.reader.get(ref);
    if (isTerminating(current))
      planner.conflict(ref, `is still being deleted. ${whileDeleting}`, { isForceable: false });
    else if (current !== undefined) noteSuccessor(planner, found, current);
    else if (ref.group !== group)
      planner.note(ref, "data-gone", "is not restored, because creating it again would take new snapshots");
    else if (!isContent(found)) await restoreSnapshot(planner, found);
    else if (isKept(object)) await planner.create(ref, imported(object, ref.name));
    else planner.note(ref, "data-gone", `${gone}: it is not restored`);
  }
}

const whileDeleting =
  "Its data stays only if its VolumeSnapshotContent has the deletionPolicy Retain: try again when it is gone";
const gone = "its data is gone, because it was not retained or never taken";

async function restoreSnapshot(planner: Planner, { ref, object }: Found): Promise<void> {
  const { reader } = planner;
  const contentRef = contentRefOf(contentNameOf(object));
  if (!(await reader.mayGet(contentRef))) {
    const message = `you may not read ${displayName(contentRef)}, but an administrator's undo may bring its data back`;
    return planner.conflict(ref, message, { isForceable: false });
  }
  const present = await reader.get(contentRef);
  const content = present ?? (await lastVersionOf(reader, contentRef));
  if (content === undefined || !isKept(content) || !isContentOf(content, ref))
    return planner.note(ref, "data-gone", `${gone}. It is not created again, which would take a new snapshot`);
  // The source of a content is immutable, so one that is bound to the deleted snapshot gets an imported twin.
  const isFree =
    present === undefined || (isImported(present) && textAt(present, "spec", "volumeSnapshotRef", "uid") === "");
  const target = isFree ? contentRef : contentRefOf(twinNameOf(object));
  if ((await reader.get(target)) === undefined && planner.plannedFor(target) === undefined)
    await planner.create(target, imported(content, target.name), { why: `it holds the data of ${displayName(ref)}` });
  if (keyOfRef(target) !== keyOfRef(contentRef))
    planner.note(contentRef, "left-behind", `is no longer needed: ${displayName(target)} names the same snapshot`);
  const snapshot = withField(object, ["spec", "source"], { volumeSnapshotContentName: target.name });
  await planner.create(ref, withField(snapshot, ["metadata", "finalizers"], undefined));
}

function noteSuccessor(planner: Planner, { ref, object }: Found, current: JsonObject): void {
  const source = textAt(current, "spec", "source", "volumeSnapshotContentName");
  const hasSameHandle = handleOf(current) !== "" && handleOf(current) === handleOf(object);
  if (hasSameHandle || source === twinNameOf(object) || source === contentNameOf(object))
    return planner.note(ref, "already-back", "exists again, with the same contents");
  const remedy =
    "to get the earlier one back if that was retained, delete this one and undo again. That deletes the data of this one";
  planner.note(ref, "exists-again", `is another snapshot of the same name, and is left as it is; ${remedy}`);
}

/** Returns a retained, pre-provisioned content for the same snapshot, which is reserved for its VolumeSnapshot by name. */
function imported(content: JsonObject, name: string): JsonObject {
  const { labels, annotations } = objectAt(content, "metadata");
  const lasting = Object.entries(objectAt(annotations)).filter(([key]) => !/volumesnapshot-being-/.test(key));
  const metadata = {
    name,
    uid: uidOf(content),
    labels,
    ...(lasting.length > 0 && { annotations: Object.fromEntries(lasting) }),
  };
  const spec = withoutFields({ ...objectAt(content, "spec"), source: { snapshotHandle: handleOf(content) } }, [
    ["volumeSnapshotRef", "uid"],
    ["volumeSnapshotRef", "resourceVersion"],
  ]);
  return { apiVersion: content["apiVersion"], kind: content["kind"], metadata, spec };
}

function isKept(content: JsonObject): boolean {
  return textAt(content, "spec", "deletionPolicy") === "Retain" && handleOf(content) !== "";
}

function isImported(content: JsonObject): boolean {
  return textAt(content, "spec", "source", "snapshotHandle") !== "";
}

function isContentOf(content: JsonObject, { namespace, name }: ObjectRef): boolean {
  const reference = objectAt(content, "spec", "volumeSnapshotRef");
  return reference["namespace"] === namespace && reference["name"] === name;
}

function handleOf(content: JsonObject): string {
  return textAt(content, "status", "snapshotHandle") || textAt(content, "spec", "source", "snapshotHandle");
}

/** The snapshot controller names a content after its snapshot's UID, and reports that name only later. */
function contentNameOf(snapshot: JsonObject): string {
  return (
    textAt(snapshot, "status", "boundVolumeSnapshotContentName") ||
    textAt(snapshot, "spec", "source", "volumeSnapshotContentName") ||
    `snapcontent-${uidOf(snapshot)}`
  );
}

/** The name depends only on the deleted snapshot, so a second run of an interrupted undo finds the content. */
function twinNameOf(snapshot: JsonObject): string {
  return `restored-${uidOf(snapshot)}`;
}

function contentRefOf(name: string): ObjectRef {
  return { group, resource: "volumesnapshotcontents", namespace: "", name };
}
