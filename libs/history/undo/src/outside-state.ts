// Some objects stand for something outside the API: a disk, a load balancer, a machine, or whatever an operator manages.
// Creating the object again does not restore that, and the plan says so.
import { listAt, textAt } from "@keelson/api";
import { isCustom, isResource } from "@keelson/history";
import type { CreateStep } from "./plan.ts";
import type { Planner } from "./planner.ts";
import { isRetained } from "./reclaim-policy.ts";
import { isSnapshot } from "./restorable.ts";
import { isKeptByNode } from "./restore-claims.ts";

/** Notes each such object that the plan creates. */
export function noteOutsideState(planner: Planner): void {
  for (const { step } of planner.planned) {
    const creation = step.action === "update" ? step.replacement?.creation : step;
    const message = creation?.action === "create" ? whatIsOutside(creation) : undefined;
    if (message !== undefined) planner.note(step.ref, "outside-state", message);
  }
}

function whatIsOutside({ ref, body: object, claimUid }: CreateStep): string | undefined {
  // The plan of a claim says which data it gets, and the driver confirms that an imported snapshot exists.
  if (isResource(ref, "persistentvolumeclaims") || isSnapshot(ref)) return undefined;
  // A node reports the deleted local volumes whose data it has kept.
  if (isResource(ref, "persistentvolumes"))
    return claimUid !== undefined && isKeptByNode(object) && !isRetained(object)
      ? undefined
      : "only the object is created again. Whether its storage still exists is not known";
  if (isResource(ref, "nodes")) return "only the object is created again, and not its machine or its pods";
  if (isResource(ref, "services") && textAt(object, "spec", "type") === "LoadBalancer")
    return "gets a new load balancer, whose address may differ";
  if (isCustom(ref) || listAt(object, "metadata", "finalizers").length > 0)
    return "only the object is created again. What a controller kept for it elsewhere is not restored, and what that did for it once may be done again";
  return undefined;
}
