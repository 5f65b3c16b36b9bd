// Collects the changes of the objects that a problem depends on, reduced to the fields that could matter.
import { isTerminating } from "@keelson/api";
import {
  isErased,
  keyOfRef,
  type LoadedChange,
  type ObjectRef,
  type Reader,
  type Row,
  type Versions,
  withoutBookkeeping,
} from "@keelson/history";
import { type Edit, editsOf } from "./edits.ts";
import { componentChangesMax, dependencyRowsMax, userChangesMax } from "./limits.ts";
import type { Evidence, SuspectReason } from "./verdict.ts";

/** Why an edit could matter. */
export type Lead = {
  /** From 1 (far-fetched) to 10 (fits the symptom exactly). */
  readonly weight: number;
  readonly reason: SuspectReason;
  readonly text: string;
  /** The test cannot judge this edit, so no other change is named as the cause while it is a suspect. */
  readonly isOpaque?: boolean;
  /** It affects only containers that start later. */
  readonly isReadAtStart?: boolean;
  /** The weight that it has instead for a container that started before it, and so still has the old value. */
  readonly staleWeight?: number;
  /** It created the object that has the problem, which every problem needs. */
  readonly isOrigin?: boolean;
  /**
   * It records something that happened, such as the loss of a node. It takes part in the test, and nobody is named for
   * it.
   */
  readonly isAccident?: boolean;
  /** The last healthy pod does not clear it, whenever that pod started: it lacks the edit, or it was there first. */
  readonly isUntried?: boolean;
  /** Makes it the cause, if there is no other serious suspect. */
  readonly evidence?: Evidence;
};

/** A suspect with at most this weight is marked as weak. */
export const weakWeightMax = 3;

export type Dependency = {
  /** With an empty name, all objects of the resource in the namespace, also deleted ones. */
  readonly ref: ObjectRef;
  /** Undefined if the edit cannot matter. `atMs` is the time of its change. */
  readonly weigh: (edit: Edit, versions: Versions, atMs: number) => Lead | undefined;
};

/** One change, its edits that could matter, and the weightiest lead among them. */
export type Step = { readonly change: LoadedChange; readonly edits: readonly Edit[]; readonly lead: Lead };

/** Newest first. */
export async function stepsOf(reader: Reader, dependencies: readonly Dependency[]): Promise<readonly Step[]> {
  const steps = new Map<number, Step>();
  for (const found of await Promise.all(dependencies.map((dependency) => stepsOfDependency(reader, dependency))))
    for (const step of found) {
      const { id } = step.change.row;
      if (step.lead.weight > (steps.get(id)?.lead.weight ?? 0)) steps.set(id, step);
    }
  return [...steps.values()].sort((a, b) => b.change.row.id - a.change.row.id);
}

async function stepsOfDependency(reader: Reader, { ref, weigh }: Dependency): Promise<readonly Step[]> {
  const changes = await reader.load(await latestRows(reader, ref));
  const steps: Step[] = [];
  for (const [change, effect] of effectsOf(changes)) {
    // Controllers create objects as they are told, and whoever told them is found at the owner.
    if (effect.before === undefined && change.row.isByComponent) continue;
    // An erased version shows no edit, and none that could be tried without it.
    if (isErased(effect.before) || isErased(effect.after)) continue;
    const { before, after } = await reader.present(change.row.ref, effect);
    const [old, now] = [before, after].map((object) => object && withoutBookkeeping(object, { hasStatus: false }));
    const weighed = (old && now ? editsOf(old, now) : editsOf(before, after)).flatMap((edit) => {
      const lead = weigh(edit, { before, after }, change.row.timeMs);
      return lead === undefined ? [] : { edit, lead };
    });
    const [top] = weighed.toSorted((a, b) => b.lead.weight - a.lead.weight);
    if (top === undefined) continue;
    const isOpaque = weighed.some(({ lead }) => lead.isOpaque === true);
    const isUntried = weighed.some(({ lead }) => lead.isUntried === true);
    steps.push({ change, edits: weighed.map(({ edit }) => edit), lead: { ...top.lead, isOpaque, isUntried } });
  }
  return steps;
}

/** Oldest first. An autoscaler's many writes do not crowd out those of people. */
async function latestRows(reader: Reader, ref: ObjectRef): Promise<readonly Row[]> {
  if (!(await (ref.name === "" ? reader.mayRead(ref) : reader.mayGet(ref)))) return [];
  const keys = ref.name === "" ? reader.index.lastChangesOf(ref).map(({ key }) => key) : [keyOfRef(ref)].values();
  const rows = keys
    .flatMap((key) => reader.changesOf(key))
    .take(dependencyRowsMax)
    .filter(({ isStatus }) => !isStatus)
    .toArray()
    .sort((a, b) => a.id - b.id);
  const byUsers = rows.filter(({ isByComponent }) => !isByComponent).slice(-userChangesMax);
  const byComponents = rows.filter(({ isByComponent }) => isByComponent).slice(-componentChangesMax);
  return [...byUsers, ...byComponents].sort((a, b) => a.id - b.id);
}

/** A deletion takes effect when it is requested. Deleting an object and creating it again is one update. */
function effectsOf(changes: readonly LoadedChange[]): ReadonlyMap<LoadedChange, Versions> {
  const effects = new Map<LoadedChange, Versions>();
  const deletions = new Map<string, LoadedChange>();
  for (const change of changes) {
    const { row, before, after } = change;
    if (isTerminating(before)) continue;
    const deletion = row.type === "create" ? deletions.get(row.key) : undefined;
    if (deletion !== undefined) effects.delete(deletion);
    const isGone = after === undefined || isTerminating(after);
    if (isGone) deletions.set(row.key, change);
    effects.set(change, { before: deletion?.before ?? before, after: isGone ? undefined : after });
  }
  return effects;
}

/** A dependency whose own creation is no candidate. */
export function withoutOrigin({ ref, weigh: weighAny }: Dependency): Dependency {
  return {
    ref,
    weigh: (...edit) => {
      const lead = weighAny(...edit);
      return lead?.isOrigin === true ? undefined : lead;
    },
  };
}
