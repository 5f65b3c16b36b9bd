// Matches objects whose names are random. A word of a name that not every undisturbed run had becomes `*`, also where
// a field mentions the name, and the objects whose names are then equal form a group.
import type { ObjectRef } from "@keelson/history";
import { idOf, type Snapshot } from "./snapshot.ts";

export type Group = {
  readonly ref: ObjectRef;
  readonly names: readonly string[];
  readonly isOfSetup: boolean;
  /** By path, the distinct values of the members, sorted and on separate lines. */
  readonly fields: ReadonlyMap<string, string>;
};

const word = /[^.:-]+/g;

export function stableWords(samples: readonly Snapshot[]): ReadonlySet<string> {
  return samples
    .map(
      (sample) => new Set([...sample.values()].flatMap(({ ref }) => `${ref.namespace}.${ref.name}`.match(word) ?? [])),
    )
    .reduce((common, words) => new Set([...common].filter((one) => words.has(one))));
}

/** By the `idOf` their pattern. */
export function groupsOf(snapshot: Snapshot, words: ReadonlySet<string>): ReadonlyMap<string, Group> {
  const patternOf = (name: string): string => name.replaceAll(word, (found) => (words.has(found) ? found : "*"));
  const entries = [...snapshot.values()];
  const random = entries.map(({ ref }) => ref.name).filter((name) => patternOf(name) !== name);
  const alternatives = random.toSorted((a, b) => b.length - a.length).map((name) => name.replaceAll(/\W/g, "\\$&"));
  const mention = new RegExp(`(?<![a-z\\d])(?:${alternatives.join("|")})(?![a-z\\d])`, "g");
  const withPatterns = (text: string): string => (random.length === 0 ? text : text.replaceAll(mention, patternOf));
  const patternRef = (ref: ObjectRef): ObjectRef => ({
    ...ref,
    namespace: patternOf(ref.namespace),
    name: patternOf(ref.name),
  });
  const groups = new Map<string, Group>();
  for (const [id, members] of Map.groupBy(entries, ({ ref }) => idOf(patternRef(ref)))) {
    const [first] = members;
    if (first === undefined) continue;
    const values = new Map<string, Set<string>>();
    for (const [path, value] of members.flatMap(({ fields }) => [...fields])) {
      const pattern = withPatterns(path);
      values.set(pattern, (values.get(pattern) ?? new Set<string>()).add(withPatterns(value)));
    }
    const fields = new Map([...values].map(([path, all]) => [path, [...all].toSorted().join("\n")]));
    groups.set(id, { ref: first.ref, names: members.map(({ ref }) => ref.name), isOfSetup: first.isOfSetup, fields });
  }
  return groups;
}
