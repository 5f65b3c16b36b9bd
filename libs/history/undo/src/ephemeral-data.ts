// The ephemeral volumes of a pod go with it, and the pod that its controller creates instead gets empty ones.
import type { JsonObject } from "@keelson/api";
import { keyOfRef, type ObjectRef, ownerOf } from "@keelson/history";
import type { Planner } from "./planner.ts";
import { hasFinished } from "./restorable.ts";
import { hasEphemeralVolumes } from "./workloads.ts";

/** For a deleted object that is left to its controller. That gets one note, however many of its pods are gone. */
export function noteEphemeralData(planner: Planner, ref: ObjectRef, deleted: JsonObject): void {
  if (!hasEphemeralVolumes(deleted) || hasFinished(ref, deleted)) return;
  const controller = ownerOf(planner.reader.kinds, ref, deleted) ?? ref;
  const key = keyOfRef(controller);
  if (!planner.notes.some((note) => note.type === "ephemeral-data" && keyOfRef(note.ref) === key))
    planner.note(controller, "ephemeral-data", "the data in the ephemeral volumes of its deleted pods is gone");
}
