// A new workload takes over the pods, ReplicaSets and claims that an earlier one left behind. Deleting it again deletes
// these too, and they cannot be released first, because its controller would adopt them again at once.
import { isTerminating, listAt } from "@keelson/api";
import {
  displayName,
  type Found,
  isResource,
  keyOfRef,
  type ObjectRef,
  type Reader,
  resourceName,
  type Row,
  uidOf,
} from "@keelson/history";
import { deletionOf } from "./deletion.ts";
import { deletesDependents, type Planner, uidIn } from "./planner.ts";
import { adoptsOrphans } from "./workloads.ts";

const adoptable: ReadonlySet<string> = new Set(["pods", "replicasets.apps", "persistentvolumeclaims"]);

/** An object that a workload did not create, but came to own. */
export type Adoption = Found & { readonly workload: ObjectRef };

/**
 * Returns what the workloads that the plan deletes have adopted, as it is now. Of what their controllers have deleted
 * already and that existed at the revision `start`, claims are restored, and the rest is noted.
 */
export async function planAdoptions(planner: Planner, start: number): Promise<readonly Adoption[]> {
  const { reader } = planner;
  const present: Adoption[] = [];
  for (const { ref, object, workload } of await adoptionsOf(planner)) {
    const current = await reader.get(ref);
    if (current !== undefined && uidOf(current) === uidOf(object) && !isTerminating(current)) {
      present.push({ ref, object: current, workload });
      continue;
    }
    if (uidOf(await reader.get(ref, start)) !== uidOf(object)) continue;
    if ((await deletionOf(reader, ref, uidOf(object)))?.row.isByComponent !== true) continue;
    if (isResource(ref, "persistentvolumeclaims")) await planner.restore(ref, object);
    else planner.note(ref, "adopted", `was adopted and then deleted by ${displayName(workload)}, and is not restored`);
  }
  return present;
}

/** Each with the object as it was before. */
async function adoptionsOf({ reader, planned }: Planner): Promise<readonly Adoption[]> {
  const deleted = planned.filter(
    ({ step }) => deletesDependents(step) && (adoptsOrphans(step.ref) || isResource(step.ref, "jobs.batch")),
  );
  const workloads = new Map(deleted.map(({ step, before }) => [uidOf(before), step.ref]));
  const adoptions = new Map<string, Adoption>();
  for (const { row, before, after } of await reader.load(
    await updatesOfOlderObjects(reader, [...workloads.values()]),
  )) {
    const owners = listAt(after, "metadata", "ownerReferences").map(uidIn);
    const workload = owners.map((uid) => workloads.get(uid)).find((one) => one !== undefined);
    if (before === undefined || workload === undefined || adoptions.has(uidOf(before))) continue;
    adoptions.set(uidOf(before), { ref: row.ref, object: before, workload });
    // A StatefulSet hands the claims of a surplus replica to its pod.
    workloads.set(uidOf(before), workload);
  }
  return [...adoptions.values()];
}

/** What controllers have written since the workloads exist, to objects that they have not created in that time. */
async function updatesOfOlderObjects(reader: Reader, workloads: readonly ObjectRef[]): Promise<readonly Row[]> {
  const namespaces = new Set(workloads.map(({ namespace }) => namespace));
  const since = workloads.reduce((oldest, ref) => {
    const creation = reader.changesOf(keyOfRef(ref)).find(({ type }) => type === "create");
    return Math.min(oldest, creation?.revision ?? oldest);
  }, reader.revision);
  const rows = reader.index
    .forward(since, reader.revision)
    .filter(
      ({ ref, isByComponent, isStatus }) =>
        isByComponent && !isStatus && namespaces.has(ref.namespace) && adoptable.has(resourceName(ref)),
    );
  const created = new Set<string>();
  const updates: Row[] = [];
  for (const row of await reader.visible(rows)) {
    if (row.type === "create") created.add(row.key);
    else if (row.type === "update" && !created.has(row.key)) updates.push(row);
  }
  return updates;
}
