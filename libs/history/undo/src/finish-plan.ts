// Completes a plan once every object has been considered: volumes, what will differ, what is destroyed, and the order.
import { listAt, textAt } from "@keelson/api";
import { type Change, isResource, withheldError } from "@keelson/history";
import { planAdoptions } from "./adoptions.ts";
import { Aftermath } from "./aftermath.ts";
import { deletionOf } from "./deletion.ts";
import { noteGitOps } from "./gitops-notes.ts";
import { assertSafeSteps } from "./invariants.ts";
import { saveLeavingNamespaces } from "./leaving-namespace.ts";
import { lossesOf } from "./losses.ts";
import { noteOutsideState } from "./outside-state.ts";
import type { PlanOptions, UndoPlan, UndoStep } from "./plan.ts";
import { type Planned, type Planner, uidIn } from "./planner.ts";
import { noteRestarts } from "./restarts.ts";
import { rankOf } from "./restorable.ts";
import { restoreClaims } from "./restore-claims.ts";
import { restoreSnapshots } from "./restore-snapshots.ts";
import { keepStaleDependents } from "./stale-dependents.ts";
import { compareSuccessors, linkSuccessors } from "./successors.ts";
import { noteUnrestoredClaims } from "./unrestored-claims.ts";
import { hasEphemeralVolumes, startsPods } from "./workloads.ts";

type Undo = PlanOptions & {
  readonly reason: string;
  readonly changes: readonly Change[];
  /** The revision before what is taken back. */
  readonly start: number;
};

/** Throws AppError `history.forbidden` if the plan would rest on a part of what happened since `start`. */
export async function finishPlan(planner: Planner, { reason, changes, start, mayDeleteData }: Undo): Promise<UndoPlan> {
  await compareSuccessors(planner);
  const adoptions = await planAdoptions(planner, start);
  await saveLeavingNamespaces(planner);
  await restoreClaims(planner);
  await restoreSnapshots(planner);
  await keepStaleDependents(planner);
  await linkSuccessors(planner);
  noteDifferences(planner);
  noteOutsideState(planner);
  await noteOrphans(planner);
  await noteUnrestoredClaims(planner, { start, end: changes.at(-1)?.revision ?? planner.reader.revision });
  await noteGitOps(planner, changes);
  const aftermath = await Aftermath.of(planner.reader, planner.planned);
  await noteRestarts(planner, aftermath, start);
  const destroys = await lossesOf(planner, aftermath, adoptions);
  // What is withheld before `start` is like what has left the history, with which every plan must reckon.
  if (planner.reader.lastWithheld > start) throw withheldError("this undo");
  const { conflicts, notes } = planner;
  const plan = { reason, changes, steps: inOrder(planner.planned), conflicts, notes, destroys };
  assertSafeSteps(plan.steps);
  if (destroys.length === 0 || mayDeleteData === true) return plan;
  // A client that does not know `destroys` runs all steps when it is forced.
  const refusals = destroys.map(({ object, ref, message }) => ({
    object,
    ref,
    message: `${message}; this needs keelson undo --delete-data, of the cluster's release`,
    isForceable: false,
  }));
  return { ...plan, steps: [], conflicts: [...conflicts, ...refusals] };
}

function noteDifferences(planner: Planner): void {
  const restored = new Set(planner.planned.flatMap(({ step }) => (step.action === "create" ? step.formerUid : [])));
  for (const { step, before, after } of planner.planned) {
    if (step.action === "delete" || after === undefined) continue;
    for (const owner of step.owners ?? []) {
      const name = `${textAt(owner, "kind")} ${textAt(owner, "name")}`;
      if (!restored.has(uidIn(owner)) && !planner.successors.has(uidIn(owner)))
        planner.note(step.ref, "no-owner", `is no longer owned by ${name}`);
    }
    if (startsPods(before, after) && hasEphemeralVolumes(after))
      planner.note(step.ref, "ephemeral-data", "the ephemeral volumes of its new pods start empty");
    if (step.action === "create" && isResource(step.ref, "jobs.batch"))
      planner.note(step.ref, "job-resumes", describeResumption(step.progress));
  }
}

/** The selector of a Job names its UID, so the restored one does not match the pods of the deleted one. */
async function noteOrphans(planner: Planner): Promise<void> {
  for (const { step } of planner.planned) {
    if (step.action !== "create" || !isResource(step.ref, "jobs.batch")) continue;
    const deletion = await deletionOf(planner.reader, step.ref, step.formerUid);
    const message = "cannot adopt the pods that its deletion orphaned: they go on beside its new ones";
    if (listAt(deletion?.after, "metadata", "finalizers").includes("orphan"))
      planner.note(step.ref, "orphans", message);
  }
}

function describeResumption(progress: Planned["after"]): string {
  const restart = "the pods that were running start again";
  if (progress === undefined) return restart;
  const indexes = textAt(progress, "completedIndexes");
  const done = indexes === "" ? `completions: ${textAt(progress, "succeeded") || "0"}` : `indexes ${indexes}`;
  return `keeps its progress (${done}), and ${restart}. It stays suspended if you may not patch its status`;
}

function inOrder(planned: readonly Planned[]): readonly UndoStep[] {
  const rank = ({ step, isEarly }: Planned): number => (isEarly === true ? -1 : rankOf(step.ref));
  const steps = planned.toSorted((a, b) => rank(a) - rank(b)).map(({ step }) => step);
  const deletions = steps.filter(({ action }) => action === "delete").reverse();
  return [...steps.filter(({ action }) => action !== "delete"), ...deletions];
}
