// Chooses the faults of each seed from what the operator did in the undisturbed runs. The first seeds together inject
// every single fault once, never two in one step. Later seeds combine faults at random, also within a step.
import { createPrng, type Prng } from "@keelson/base";
import { combinedFaultsMax } from "../limits.ts";
import {
  allResources,
  classOf,
  type Fault,
  type FaultClass,
  formatFault,
  formatWrite,
  type ReadFault,
  stepsOf,
  writeFaultKinds,
  type WriteId,
} from "./fault.ts";

/** What one undisturbed run showed. */
export type Profile = {
  /** `isConditional`: the write names the resource version that it replaces, so it can meet a conflict. */
  readonly writes: readonly (WriteId & { readonly isConditional: boolean })[];
  /** By step, the watched resources that changed in it. */
  readonly changed: readonly (readonly string[])[];
  /** The resources that the operator lists with `resourceVersion=0`. */
  readonly listedFromCache: readonly string[];
};

export type Plan = {
  readonly singles: readonly Fault[];
  /** The faults of seeds 1, 2 and so on, until each of `singles` has had its turn. */
  readonly firstSeeds: readonly (readonly Fault[])[];
};

export function createPlan(profiles: readonly Profile[], classes: readonly FaultClass[]): Plan {
  const all = [...writeFaults(profiles), ...profiles.flatMap(readFaults)].filter((one) =>
    classes.includes(classOf(one)),
  );
  const byText = new Map(all.map((fault) => [formatFault(fault), fault]));
  const singles = [...byText].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, fault]) => fault);
  const firstSeeds: Fault[][] = [];
  for (const fault of alternatingClasses(singles)) {
    const free = firstSeeds.find((faults) => !faults.some((other) => overlap(fault, other)));
    if (free === undefined) firstSeeds.push([fault]);
    else free.push(fault);
  }
  return { singles, firstSeeds: firstSeeds.map(inStepOrder) };
}

/** Seeds start at 1. */
export function faultsOfSeed({ singles, firstSeeds }: Plan, seed: number): readonly Fault[] {
  const first = firstSeeds[seed - 1];
  if (first !== undefined || singles.length === 0) return first ?? [];
  const prng = createPrng(seed);
  const anchor = pickEvenly(prng, singles);
  const near = singles.filter((fault) => overlap(fault, anchor));
  const others = Array.from({ length: 1 + prng.below(combinedFaultsMax - 1) }, (_, index) =>
    pickEvenly(prng, index % 2 === 0 ? near : singles),
  );
  // A write has one outcome, so it takes one fault.
  const slotOf = (fault: Fault): string => ("write" in fault ? formatWrite(fault.write) : formatFault(fault));
  return inStepOrder([...new Map([anchor, ...others].map((fault) => [slotOf(fault), fault])).values()]);
}

/** Only for the writes of all runs: the others depend on timing, and a fault would rarely reach them. */
function writeFaults(profiles: readonly Profile[]): readonly Fault[] {
  const [first, ...others] = profiles;
  const seen = others.map(({ writes }) => new Set(writes.map(formatWrite)));
  return (first?.writes ?? [])
    .filter((write) => seen.every((texts) => texts.has(formatWrite(write))))
    .flatMap(({ isConditional, ...write }) =>
      writeFaultKinds.filter((kind) => kind !== "conflict" || isConditional).map((kind) => ({ kind, write })),
    );
}

function readFaults({ changed, listedFromCache }: Profile): readonly ReadFault[] {
  const last = changed.length - 1;
  const faults: ReadFault[] = [];
  for (const [from, resources] of changed.entries()) {
    if (from === 0 || resources.length === 0) continue;
    const next = changed[from + 1] ?? [];
    faults.push({ kind: "skip", resource: allResources, from, to: Math.min(from + 1, last) });
    for (const resource of resources) {
      faults.push({ kind: "lag", resource, from, to: from });
      faults.push({ kind: "skip", resource, from, to: next.includes(resource) ? from + 1 : from });
    }
    const cached = resources.filter((resource) => listedFromCache.includes(resource));
    if (cached.length === 0) continue;
    for (const resource of [allResources, ...cached]) {
      // The first step that outdates this view.
      const to = changed.findIndex(
        (later, step) => step > from && (resource === allResources || later.includes(resource)),
      );
      faults.push({ kind: "stale", resource, from, to: to < 0 ? from : to });
      // An operator that first adds a finalizer to what it sees meets a conflict in the earlier view, and stops there.
      if (to >= 0) faults.push({ kind: "stale-reconciled", resource, from, to });
    }
    faults.push({ kind: "stale", resource: allResources, from, to: last });
  }
  return faults;
}

/** So that a short search has tried each class. */
function alternatingClasses(faults: readonly Fault[]): readonly Fault[] {
  const prng = createPrng("order");
  const classes = [...Map.groupBy(faults, classOf).values()];
  const ranked = classes.flatMap((members) =>
    members
      .map((fault) => ({ fault, lot: prng.fork(formatFault(fault)).u32() }))
      .toSorted((a, b) => a.lot - b.lot)
      .map(({ fault }, rank) => ({ fault, rank })),
  );
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ fault }) => fault);
}

/** All classes are equally likely, however many faults each has. */
function pickEvenly(prng: Prng, faults: readonly Fault[]): Fault {
  return prng.pick(prng.pick([...Map.groupBy(faults, classOf).values()]));
}

function overlap(a: Fault, b: Fault): boolean {
  return stepsOf(a).first <= stepsOf(b).last && stepsOf(b).first <= stepsOf(a).last;
}

function inStepOrder(faults: readonly Fault[]): readonly Fault[] {
  return faults.toSorted((a, b) => stepsOf(a).first - stepsOf(b).first);
}
