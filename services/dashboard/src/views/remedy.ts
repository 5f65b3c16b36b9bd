// Chooses the action that takes back the cause of a problem. After two wrong images in a row, the undo of the second
// would only bring back the first.
import { type JsonObject, numberAt } from "@keelson/api";
import { hasStatus } from "@keelson/control";
import type { Change } from "@keelson/history";
import type { ActionRequest } from "../actions/actions.ts";
import { historyScope, targetOf } from "../cluster/kinds.ts";
import { latestItems } from "../cluster/latest-items.ts";
import type { User } from "../cluster/user.ts";
import { rolloutsSearchedMax } from "../limits.ts";

/** The status fields that count a workload's pods: all of them, those of the latest template, and those that work. */
const counts: ReadonlyMap<string, readonly [string, string, string]> = new Map([
  ["deployments.apps", ["replicas", "updatedReplicas", "availableReplicas"]],
  ["statefulsets.apps", ["replicas", "updatedReplicas", "readyReplicas"]],
  ["daemonsets.apps", ["desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable"]],
]);

/** The undo of `cause`, or the return of a workload to its last template that worked, if that is an earlier one. */
export async function remedyFor(user: User, cause: Change): Promise<ActionRequest> {
  const undo = { name: "undo", revision: cause.revision } as const;
  const target = targetOf(cause.ref);
  const fields = counts.get(target.resource);
  if (fields === undefined || !startsRollout(cause)) return undo;
  const query = { ...historyScope(target), until: cause.revision, limit: 10 * rolloutsSearchedMax };
  const rollouts = (await latestItems<Change>(user.api, "changes", query)).filter(startsRollout);
  for (const { revision } of rollouts.slice(0, rolloutsSearchedMax)) {
    // That version may be older than the history, or than the user's permissions.
    const before = await user.object(target, revision - 1).catch((error: unknown) => {
      if (!hasStatus(error, 403, 410)) throw error;
    });
    if (before === undefined || !hasRolledOut(before, fields)) continue;
    return revision === cause.revision ? undo : { name: "restore", target, to: revision - 1 };
  }
  return undo;
}

function startsRollout({ fields }: Change): boolean {
  return fields.some((field) => field.startsWith("spec.template"));
}

/** Every pod has the template, and one of them works. Others may be starting, as after a scale-up. */
function hasRolledOut(workload: JsonObject, [all, updated, working]: readonly [string, string, string]): boolean {
  const count = (field: string): number => numberAt(workload, "status", field) ?? 0;
  const isObserved = count("observedGeneration") === numberAt(workload, "metadata", "generation");
  return isObserved && count(updated) === count(all) && count(working) > 0;
}
