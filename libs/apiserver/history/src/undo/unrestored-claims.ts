// Notes the claims that do not follow a workload back to its earlier state, because of what other commands have done.
import { isTerminating, type JsonObject } from "@keelson/api";
import { builtinRef, displayName, isResource, keyOfRef, type ObjectRef } from "../object-ref.ts";
import { isOwnedBy, uidOf } from "../owners.ts";
import { listAll } from "./aftermath.ts";
import { deletionOf } from "./deletion.ts";
import type { Planner } from "./planner.ts";
import { deletesClaims, hasOrdinal, mountedClaims, ordinalOfClaim, startsPods } from "./workloads.ts";

type Workload = { readonly ref: ObjectRef; readonly after: JsonObject };

/** `start` is the revision before what is taken back. */
export async function noteUnrestoredClaims(planner: Planner, start: number): Promise<void> {
  for (const { step, before, after } of planner.planned) {
    if (after === undefined) continue;
    const workload = { ref: step.ref, after };
    if (startsPods(before, after)) await noteDeletedClaims(planner, workload, start);
    if (before === undefined || !isResource(step.ref, "statefulsets.apps")) continue;
    if (!deletesClaims(before, "whenDeleted") && deletesClaims(after, "whenDeleted"))
      await noteClaimsWithoutReplica(planner, workload, start);
    if (deletesClaims(before, "whenScaled") && !deletesClaims(after, "whenScaled"))
      await noteScaledClaims(planner, workload, start);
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
async function noteClaimsWithoutReplica(planner: Planner, set: Workload, start: number): Promise<void> {
  const { reader } = planner;
  const owners = new Set([uidOf(set.after)]);
  for (const { ref, object } of await listAll(reader, builtinRef("persistentvolumeclaims", set.ref.namespace, ""))) {
    const ordinal = ordinalOfClaim(set.after, ref.name);
    if (ordinal === undefined || hasOrdinal(set.after, ordinal) || isOwnedBy(object, owners)) continue;
    if (isOwnedBy(await reader.get(ref, start), owners))
      planner.note(ref, "no-owner", `is not deleted with ${displayName(set.ref)} until its replica has run again`);
  }
}

/** A later scale-down has deleted claims under the policy that the undo takes back. */
async function noteScaledClaims(planner: Planner, set: Workload, start: number): Promise<void> {
  const { reader } = planner;
  const claims = builtinRef("persistentvolumeclaims", set.ref.namespace, "");
  for (const { ref, object } of await listAll(reader, claims, start)) {
    if (ordinalOfClaim(set.after, ref.name) === undefined || isTerminating(object) || isHandled(planner, ref)) continue;
    if (uidOf(await reader.get(ref)) === uidOf(object)) continue;
    const deletion = await deletionOf(reader, ref, uidOf(object));
    if (deletion?.row.isByComponent === true)
      planner.note(ref, "incomplete", `was deleted when ${displayName(set.ref)} was scaled down, and is not restored`);
  }
}

function isHandled(planner: Planner, claim: ObjectRef): boolean {
  return planner.claims.has(keyOfRef(claim)) || planner.plannedFor(claim) !== undefined || planner.hasConflict(claim);
}
