// Says what a plan destroys: the data of volumes, and objects that go with the ones it deletes. Where the caller may not
// look, it assumes a loss.
import { controllerReference, isTerminating, type JsonObject, listAt, textAt } from "@keelson/api";
import {
  builtinRef,
  displayName,
  type Found,
  isCustom,
  isResource,
  keyOfRef,
  type ObjectRef,
  plainRef,
  uidOf,
} from "@keelson/history";
import type { Adoption } from "./adoptions.ts";
import { type Aftermath, type Effect, evictsPods, resourcesIn } from "./aftermath.ts";
import type { Loss } from "./plan.ts";
import { deletesDependents, type Planner } from "./planner.ts";
import { isRetained } from "./reclaim-policy.ts";
import { contentsOf, isDefaultAccount, isDerived } from "./restorable.ts";
import { isKeptByNode, volumeOf } from "./restore-claims.ts";
import {
  deletesClaims,
  hasEphemeralVolumes,
  hasOrdinal,
  mountedClaims,
  ordinalOfClaim,
  replacesPods,
} from "./workloads.ts";

/** Also notes the claims and volumes that the plan leaves behind. */
export async function lossesOf(
  planner: Planner,
  aftermath: Aftermath,
  adoptions: readonly Adoption[],
): Promise<readonly Loss[]> {
  const deleted = new Set(planner.planned.flatMap(({ step }) => (deletesDependents(step) ? keyOfRef(step.ref) : [])));
  const steps = new Map(planner.planned.map(({ step }) => [keyOfRef(step.ref), step]));
  const losses: Loss[] = [];
  const candidates = await aftermath.candidates();
  for (const found of candidates) {
    const { ref, object } = found;
    const cause = await aftermath.causeOf(found);
    if (cause === undefined) {
      if (isResource(ref, "persistentvolumeclaims")) noteUnusedClaim(planner, aftermath, ref);
      continue;
    }
    const loss = (await dataLoss(planner, aftermath, { ...found, cause })) ?? finalizerLoss(found, cause);
    const isMadeAgain = isDerived(ref, object) || isDefaultAccount(ref) || isReplicaClaim(aftermath, found);
    if (loss !== undefined) losses.push(loss);
    else if (!deleted.has(keyOfRef(ref)) && !isMadeAgain && !isTerminating(object))
      losses.push(lossOf(ref, "object", `is deleted too, because ${cause}`));
  }
  const named = new Set(losses.map(({ ref }) => keyOfRef(ref)));
  for (const { workload, ...found } of adoptions) {
    const key = keyOfRef(found.ref);
    if (named.has(key) || deleted.has(key) || (await aftermath.causeOf(found)) === undefined) continue;
    const message = `is deleted too, because ${displayName(workload)} has adopted it. To keep it, delete that with --cascade=orphan instead`;
    losses.push(lossOf(found.ref, "object", message));
  }
  const terminatingClaims = candidates
    .filter(({ ref, object }) => isResource(ref, "persistentvolumeclaims") && isTerminating(object))
    .map(({ ref }) => ref);
  for (const effect of aftermath.effects) {
    const step = steps.get(keyOfRef(effect.ref));
    const isRebound = step !== undefined && "claimUid" in step;
    if (!isRebound && (await isReclaimed(aftermath, effect)))
      losses.push(lossOf(effect.ref, "data", "its data is deleted, because it has no claim and is no longer retained"));
    if (await isOutOfSight(planner, effect, terminatingClaims))
      losses.push(lossOf(effect.ref, "unknown", "data or objects that you may not list may be deleted with it"));
  }
  return losses;
}

function lossOf(ref: ObjectRef, type: Loss["type"], message: string): Loss {
  return { object: displayName(ref), ref: plainRef(ref), type, message };
}

async function dataLoss(
  planner: Planner,
  aftermath: Aftermath,
  { ref, object, cause }: Found & { readonly cause: string },
): Promise<Loss | undefined> {
  const isClaim = isResource(ref, "persistentvolumeclaims") && volumeOf(object).name !== "";
  if (!isClaim && !isResource(ref, "persistentvolumes")) return undefined;
  const volume = isClaim ? await aftermath.get(volumeOf(object)) : object;
  if (isRetained(volume)) {
    const message = `is retained with the data of ${displayName(ref)}`;
    if (isClaim) planner.note(volumeOf(object), "left-behind", message);
    return undefined;
  }
  const hedge = volume === undefined ? " unless it is retained" : "";
  const grace = isKeptByNode(volume) ? "; its node keeps it for a while, if it has room" : "";
  return lossOf(ref, "data", `the data of its volume is deleted${hedge}, because ${cause}${grace}`);
}

/** An operator's finalizer stands for something outside the cluster's objects, such as a snapshot or a database. */
function finalizerLoss({ ref, object }: Found, cause: string): Loss | undefined {
  const [finalizer] = isCustom(ref) ? listAt(object, "metadata", "finalizers") : [];
  if (finalizer === undefined) return undefined;
  return lossOf(ref, "unknown", `its finalizer ${textAt(finalizer)} may delete what it manages, because ${cause}`);
}

/** A claim without data to lose is no loss if a workload creates it again. */
function isReplicaClaim({ effects }: Aftermath, { ref, object }: Found): boolean {
  if (!isResource(ref, "persistentvolumeclaims")) return false;
  const isOfSet = effects.some(({ after }) => after !== undefined && ordinalOfClaim(after, ref.name) !== undefined);
  return isOfSet || controllerReference(object) !== undefined;
}

function noteUnusedClaim(planner: Planner, aftermath: Aftermath, claim: ObjectRef): void {
  for (const effect of aftermath.effects) {
    const { ref, before } = effect;
    if (before === undefined || !isResource(ref, "statefulsets.apps") || ref.namespace !== claim.namespace) continue;
    const ordinal = ordinalOfClaim(before, claim.name);
    // A StatefulSet that is replaced counts as deleted, but its replacement uses the claims.
    const after = planner.plannedFor(ref)?.after ?? effect.after;
    if (ordinal !== undefined && (after === undefined || (hasOrdinal(before, ordinal) && !hasOrdinal(after, ordinal))))
      planner.note(claim, "left-behind", `stays with its data, although ${displayName(ref)} no longer uses it`);
  }
}

/** True for a volume that is safe now, and that the plan leaves with the policy Delete and without its claim. */
async function isReclaimed(aftermath: Aftermath, { ref, before, after }: Effect): Promise<boolean> {
  if (!isResource(ref, "persistentvolumes") || before === undefined || after === undefined) return false;
  const isDoomed = async (volume: JsonObject): Promise<boolean> => {
    const read = (field: string): string => textAt(volume, "spec", "claimRef", field);
    if (isRetained(volume) || read("uid") === "") return false;
    const claim = await aftermath.get(builtinRef("persistentvolumeclaims", read("namespace"), read("name")));
    return uidOf(claim) !== read("uid") || isTerminating(claim);
  };
  return (await isDoomed(after)) && !(await isDoomed(before));
}

/** True if the step can destroy something, and the caller may not list all that it could be. */
async function isOutOfSight(
  { reader }: Planner,
  effect: Effect,
  terminatingClaims: readonly ObjectRef[],
): Promise<boolean> {
  const { ref, before, after } = effect;
  const mayList = async (prefixes: readonly ObjectRef[]): Promise<boolean> =>
    (await Promise.all(prefixes.map((prefix) => reader.mayRead(prefix)))).every(Boolean);
  const scope = after === undefined ? contentsOf(ref) : undefined;
  if (scope?.object !== undefined) return !(await reader.mayReadEverything());
  if (scope !== undefined) return !(await mayList(resourcesIn(reader, scope.namespace)));
  if (before === undefined) return false;
  const everyClaim = builtinRef("persistentvolumeclaims", "", "");
  if (isResource(ref, "nodes")) return evictsPods(effect) && !(await mayList([everyClaim, builtinRef("pods", "", "")]));
  const isUsed = ({ namespace, name }: ObjectRef): boolean =>
    namespace === ref.namespace && (mountedClaims(before).has(name) || ordinalOfClaim(before, name) !== undefined);
  const losesDataWithPods = hasEphemeralVolumes(before) || terminatingClaims.some(isUsed);
  const isRisky =
    after === undefined
      ? isCustom(ref) || deletesClaims(before, "whenDeleted") || losesDataWithPods
      : replacesPods(before, after) && (deletesClaims(after, "whenScaled") || losesDataWithPods);
  const resources = ["persistentvolumeclaims", "pods", "replicasets.apps", "jobs.batch"];
  const needed = losesDataWithPods ? resources : resources.slice(0, 1);
  return isRisky && !(await mayList(needed.map((resource) => builtinRef(resource, ref.namespace, ""))));
}
