// Advances a rolling update: scales the current ReplicaSet up within maxSurge, and the old ones down within
// maxUnavailable.
import type { Action, ReplicaSet } from "@keelson/api";
import { isRolling, maxSurge, maxUnavailable, wantedReplicas } from "./rollout-limits.ts";
import { availableOf, replicasOf, sum, type Family } from "./family.ts";
import { present, scaleTo } from "./scale.ts";

/** Size that the current ReplicaSet should have now. */
export function currentSize({ deployment, current, all }: Family): number {
  const wanted = wantedReplicas(deployment);
  if (!isRolling(deployment)) return wanted;
  const headroom = wanted + maxSurge(deployment) - sum(all, replicasOf);
  if (headroom <= 0) return replicasOf(current);
  return replicasOf(current) + Math.min(headroom, wanted - replicasOf(current));
}

/** The next step of a rolling update: the current ReplicaSet first, then the old ones. Empty if none can be scaled. */
export function planRolling(family: Family): readonly Action[] {
  const { deployment, current } = family;
  if (current === undefined) return [];
  const wanted = wantedReplicas(deployment);
  const size = replicasOf(current) > wanted ? wanted : currentSize(family);
  if (size !== replicasOf(current)) return present([scaleTo(deployment, current, size)]);
  return shrinkOld(family);
}

function shrinkOld({ deployment, current, old, all }: Family): readonly Action[] {
  if (sum(old, replicasOf) === 0) return [];
  const minAvailable = wantedReplicas(deployment) - maxUnavailable(deployment);
  const currentUnavailable = replicasOf(current) - stayingAvailable(current);
  const maxScaleDown = sum(all, replicasOf) - minAvailable - currentUnavailable;
  if (maxScaleDown <= 0) return [];
  const sizes = new Map(old.map((set) => [set, replicasOf(set)]));
  // Remove unhealthy pods first, since that does not reduce availability.
  let left = maxScaleDown;
  for (const set of old) {
    const unhealthy = replicasOf(set) - stayingAvailable(set);
    const cut = Math.min(left, unhealthy);
    sizes.set(set, replicasOf(set) - cut);
    left -= cut;
  }
  let spare = sum(all, stayingAvailable) - minAvailable;
  for (const set of old) {
    if (spare <= 0) break;
    const size = sizes.get(set) ?? 0;
    const cut = Math.min(size, spare);
    sizes.set(set, size - cut);
    spare -= cut;
  }
  return present(
    old.filter((set) => sizes.get(set) !== replicasOf(set)).map((set) => scaleTo(deployment, set, sizes.get(set) ?? 0)),
  );
}

/** After a scale-down, a ReplicaSet's status counts the surplus pods until its controller has seen them terminate. */
function stayingAvailable(set: ReplicaSet | undefined): number {
  return Math.min(availableOf(set), replicasOf(set));
}
