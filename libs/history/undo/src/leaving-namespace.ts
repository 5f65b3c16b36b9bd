// Nothing can be restored into a namespace that is still being deleted, and waiting for that would lose the data of its
// volumes. So the plan only retains those, and a second undo restores the rest.
import { isTerminating } from "@keelson/api";
import { builtinRef, isResource } from "@keelson/history";
import { listAll } from "./aftermath.ts";
import type { Planner } from "./planner.ts";
import { retain, volumeOf } from "./restore-claims.ts";

export async function saveLeavingNamespaces(planner: Planner): Promise<void> {
  const { reader } = planner;
  for (const { ref } of planner.conflicts.filter((one) => isResource(one.ref, "namespaces"))) {
    if (!isTerminating(await reader.get(ref))) continue;
    planner.discard((one) => one.namespace === ref.name);
    const steps = planner.planned.length;
    let isBlind = false;
    for (const claim of await listAll(reader, builtinRef("persistentvolumeclaims", ref.name, ""))) {
      const volumeRef = volumeOf(claim.object);
      const volume = await reader.get(volumeRef);
      if (volume !== undefined) retain(planner, { ref: volumeRef, object: volume }, claim);
      else isBlind ||= volumeRef.name !== "" && !(await reader.mayGet(volumeRef));
    }
    const hint = "the data of its volumes may go with it, unless an administrator runs this undo now";
    if (isBlind) planner.conflict(ref, hint, { isForceable: false });
    if (planner.planned.length === steps) continue;
    planner.discard((one) => isResource(one, "namespaces") && one.name === ref.name);
    const message = "is still being deleted. Its data is saved by retaining its volumes: undo again when it is gone";
    planner.note(ref, "run-again", message);
  }
}
