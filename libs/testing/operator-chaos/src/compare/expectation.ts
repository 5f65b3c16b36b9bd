// Learns from the undisturbed runs what the state after one step must be. Whatever differs among them is not expected.
import { copiedValueLengthMin } from "../limits.ts";
import { olderGeneration, separator } from "./fields.ts";
import { type Group, groupsOf, stableWords } from "./groups.ts";
import type { Snapshot } from "./snapshot.ts";

export type ExpectedGroup = {
  readonly example: Group;
  /** Undefined if the number of members varies. */
  readonly count: number | undefined;
  /** The fields that every run has, with their value unless it varies. */
  readonly fields: ReadonlyMap<string, string | undefined>;
  /** Paths below which fields come and go. */
  readonly open: ReadonlySet<string>;
};

export type FieldId = { readonly group: string; readonly path: string };

export type Expectation = {
  readonly samples: readonly Snapshot[];
  readonly words: ReadonlySet<string>;
  readonly groups: ReadonlyMap<string, ExpectedGroup>;
  /** Random values that occur in two places in every run, such as a password and a connection string. */
  readonly copies: readonly { readonly source: FieldId; readonly copy: FieldId }[];
};

/** Needs at least one sample. `words` are those of names that are not random, which other steps can show too. */
export function learn(samples: readonly Snapshot[], words = stableWords(samples)): Expectation {
  const runs = samples.map((sample) => groupsOf(sample, words));
  const groups = new Map<string, ExpectedGroup>();
  for (const [id, example] of runs.flatMap((run) => [...run])) {
    if (groups.has(id)) continue;
    const present = runs.flatMap((run) => run.get(id) ?? []);
    const isCountStable = runs.every((run) => run.get(id)?.names.length === example.names.length);
    groups.set(id, { example, count: isCountStable ? example.names.length : undefined, ...learnFields(present) });
  }
  return { samples, words, groups, copies: learnCopies(groups, runs) };
}

function learnFields(versions: readonly Group[]): Pick<ExpectedGroup, "fields" | "open"> {
  const fields = new Map<string, string | undefined>();
  const open = new Set<string>();
  const parents = versions.map((version) => new Set([...version.fields.keys()].flatMap(parentsOf)));
  for (const path of new Set(versions.flatMap((version) => [...version.fields.keys()]))) {
    const values = new Set(versions.map((version) => version.fields.get(path)));
    const [value] = values;
    if (!values.has(undefined)) fields.set(path, values.size === 1 && value !== olderGeneration ? value : undefined);
    else open.add(parentsOf(path).findLast((parent) => parents.every((all) => all.has(parent))) ?? "");
  }
  return { fields, open };
}

/** From the whole object, whose path is empty, to the nearest. */
export function parentsOf(path: string): readonly string[] {
  const steps = path.split(separator);
  return steps.map((_, length) => steps.slice(0, length).join(separator));
}

function learnCopies(
  groups: Expectation["groups"],
  runs: readonly ReadonlyMap<string, Group>[],
): Expectation["copies"] {
  const random = [...groups]
    .filter(([, { count }]) => count === 1)
    .flatMap(([group, { fields }]) => [...fields.keys()].map((path) => ({ group, path })))
    .map((id) => ({ id, values: runs.map((run) => run.get(id.group)?.fields.get(id.path) ?? "") }))
    // A value that two runs share could be equal to another one by coincidence.
    .filter(({ values }) => runs.length > 1 && new Set(values).size === runs.length)
    .filter(({ values }) => values.every((value) => value.length >= copiedValueLengthMin && !/^[\d.]+$/.test(value)));
  return random.flatMap((source, at) =>
    random
      .filter((copy, other) => other > at || (other < at && copy.values[0] !== source.values[0]))
      .filter((copy) => copy.values.every((value, run) => value.includes(source.values[run] ?? "")))
      .map((copy) => ({ source: source.id, copy: copy.id })),
  );
}
