// Notes the claims that do not follow a workload back to its earlier state, because of what other commands have done.
import { isTerminating, type JsonObject } from "@keelson/api";
import {
  builtinRef,
  displayName,
  type Found,
  isOwnedBy,
  isResource,
  keyOfRef,
  type ObjectRef,
  type Reader,
  relatedObjectsMax,
  uidOf,
} from "@keelson/history";
import { isLosingReplica, listAll } from "./aftermath.ts";
import { deletionOf } from "./deletion.ts";
import type { Planner } from "./planner.ts";
import {
  claimPrefixesOf,
  deletesClaims,
  hasOrdinal,
  mountedClaims,
  ordinalOfClaim,
  removedOrdinals,
  startsPods,
} from "./workloads.ts";

type Workload = { readonly ref: ObjectRef; readonly after: JsonObject };

type Claim = Found & { readonly ordinal: number };

/** A StatefulSet whose retention policy the undo changes. */
type PolicyChange = Workload & {
  readonly before: JsonObject;
  /** The claims of the replicas that later commands have removed, as they were then. */
  readonly scaledClaims: readonly Claim[];
};

/** What is taken back lies after the revision `start`, up to `end`. */
export async function noteUnrestoredClaims(
  planner: Planner,
  { start, end }: { readonly start: number; readonly end: number },
): Promise<void> {
  for (const { step, before, after } of planner.planned) {
    if (after === undefined) continue;
    if (startsPods(before, after)) await noteDeletedClaims(planner, { ref: step.ref, after }, start);
    if (before === undefined || !isResource(step.ref, "statefulsets.apps")) continue;
    const ownsAgain = !deletesClaims(before, "whenDeleted") && deletesClaims(after, "whenDeleted");
    const [deleted, deletes] = [deletesClaims(before, "whenScaled"), deletesClaims(after, "whenScaled")];
    if (!ownsAgain && deleted === deletes) continue;
    const set = { ref: step.ref, before, after, scaledClaims: await scaledClaimsOf(planner.reader, step.ref, end) };
    if (ownsAgain) await noteClaimsWithoutReplica(planner, set, start);
    if (deleted && !deletes) await noteScaledClaims(planner, set, start);
    if (deletes && !deleted) await noteRetainedClaims(planner, set);
  }
}

/** A deleted claim stays for as long as pods use it, so stopping them may have completed an earlier deletion. */
async function noteDeletedClaims(planner: Planner, workload: Workload, start: number): Promise<void> {
  const { reader } = planner;
  for (const name of mountedClaims(workload.after)) {
    const ref = builtinRef("persistentvolumeclaims", workload.ref.namespace, name);
    if (isHandled(planner, ref)) continue;
    const current = await reader.get(ref);
    if ((current !== undefined && !isTerminating(current)) || (await reader.get(ref, start)) === undefined) continue;
    const outcome = `new pods of ${displayName(workload.ref)} stay Pending until it exists again`;
    planner.note(ref, "incomplete", `has been deleted and is not restored: ${outcome}`);
  }
}

/** The StatefulSet controller adds an owner reference only to the claims of a pod that exists. */
async function noteClaimsWithoutReplica(planner: Planner, set: PolicyChange, start: number): Promise<void> {
  const { reader } = planner;
  const owners = new Set([uidOf(set.after)]);
  for (const { ref, object, ordinal } of await claimsOf(reader, set)) {
    if (hasOrdinal(set.after, ordinal) || isOwnedBy(object, owners)) continue;
    if (wasScaled(set, object) || isOwnedBy(await reader.get(ref, start), owners))
      planner.note(ref, "no-owner", `is not deleted with ${displayName(set.ref)} until its replica has run again`);
  }
}

/** A later scale-down has deleted claims under the policy that the undo takes back. */
async function noteScaledClaims(planner: Planner, set: PolicyChange, start: number): Promise<void> {
  const { reader } = planner;
  const noted = new Set<string>();
  for (const { ref, object } of [...(await claimsOf(reader, set, start)), ...set.scaledClaims]) {
    if (noted.has(ref.name) || isTerminating(object) || isHandled(planner, ref)) continue;
    if (uidOf(await reader.get(ref)) === uidOf(object)) continue;
    if ((await deletionOf(reader, ref, uidOf(object)))?.row.isByComponent !== true) continue;
    noted.add(ref.name);
    planner.note(ref, "incomplete", `was deleted when ${displayName(set.ref)} was scaled down, and is not restored`);
  }
}

/** A later scale-down has kept claims under the policy that the undo takes back. */
async function noteRetainedClaims(planner: Planner, set: PolicyChange): Promise<void> {
  const { reader } = planner;
  for (const { ref, object, ordinal } of await claimsOf(reader, set)) {
    if (!wasScaled(set, object) || isTerminating(object) || isHandled(planner, ref)) continue;
    // The restored policy does apply to a replica that goes after the undo.
    if (!(await isLosingReplica(reader, set, ordinal)))
      planner.note(ref, "left-behind", `keeps its data, although ${displayName(set.ref)} has been scaled down since`);
  }
}

async function claimsOf(reader: Reader, set: Workload, revision = reader.revision): Promise<readonly Claim[]> {
  const claims = await listAll(reader, builtinRef("persistentvolumeclaims", set.ref.namespace, ""), revision);
  return claims.flatMap((claim) => {
    const ordinal = ordinalOfClaim(set.after, claim.ref.name);
    return ordinal === undefined ? [] : { ...claim, ordinal };
  });
}

/** Only the last scale-down of each ordinal counts. */
async function scaledClaimsOf(reader: Reader, set: ObjectRef, since: number): Promise<readonly Claim[]> {
  const rows = reader.changesOf(keyOfRef(set)).filter(({ revision, isStatus }) => revision > since && !isStatus);
  const claims: Claim[] = [];
  const seen = new Set<number>();
  for (const { row, before, after } of await reader.load([...rows.take(relatedObjectsMax)])) {
    if (before === undefined || after === undefined) continue;
    for (const ordinal of removedOrdinals(before, after).take(relatedObjectsMax)) {
      if (seen.has(ordinal)) continue;
      seen.add(ordinal);
      for (const prefix of claimPrefixesOf(before)) {
        const ref = builtinRef("persistentvolumeclaims", set.namespace, `${prefix}-${ordinal}`);
        const object = await reader.get(ref, row.revision);
        if (object !== undefined) claims.push({ ref, object, ordinal });
      }
    }
  }
  return claims;
}

function wasScaled({ scaledClaims }: PolicyChange, claim: JsonObject): boolean {
  return scaledClaims.some(({ object }) => uidOf(object) === uidOf(claim));
}

function isHandled(planner: Planner, claim: ObjectRef): boolean {
  return planner.claims.has(keyOfRef(claim)) || planner.plannedFor(claim) !== undefined || planner.hasConflict(claim);
}
