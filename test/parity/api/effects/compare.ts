// Finds what differs between upstream's effects and ours, and sets aside the listed differences.
import { type ListedDifference, listedDifferences } from "./differences.ts";
import { aspects } from "./observer.ts";
import type { Recording } from "./recording.ts";

export type Difference = {
  /** The scenario and the step, as in `pods: DELETE /{namespace}/{resource} ?limit=2`. */
  readonly step: string;
  /** As in `stored, only ours: <Kind> effects-c deleted`. */
  readonly fact: string;
};

export function differencesOf(scenario: string, upstream: Recording, ours: Recording): Difference[] {
  return [...new Set([...upstream.keys(), ...ours.keys()])].flatMap((name) => {
    const step = `${scenario}: ${name}`;
    const theirs = upstream.get(name);
    const own = ours.get(name);
    if (theirs === undefined || own === undefined) return [{ step, fact: own ? "not recorded" : "not run" }];
    return aspects.flatMap((aspect) => [
      ...without(theirs[aspect], own[aspect]).map((fact) => ({ step, fact: `${aspect}, only upstream: ${fact}` })),
      ...without(own[aspect], theirs[aspect]).map((fact) => ({ step, fact: `${aspect}, only ours: ${fact}` })),
    ]);
  });
}

/** A fact counts as often as it occurs, so that a second call of a webhook is a difference. */
function without(facts: readonly string[], others: readonly string[]): string[] {
  const left = [...facts];
  for (const other of others) if (left.includes(other)) left.splice(left.indexOf(other), 1);
  return left;
}

function covers(listed: ListedDifference, { step, fact }: Difference): boolean {
  return listed.step.test(step) && listed.fact.test(fact);
}

export function unlisted(differences: readonly Difference[]): Difference[] {
  return differences.filter((difference) => !listedDifferences.some((listed) => covers(listed, difference)));
}

/** The listed differences that no longer occur. Needs the differences of all scenarios. */
export function stale(differences: readonly Difference[]): string[] {
  const unused = listedDifferences.filter((listed) => !differences.some((difference) => covers(listed, difference)));
  return unused.map(({ step, fact }) => `no longer differs: ${step.source} ${fact.source}`);
}

/** One paragraph for the facts that differ in the same steps. */
export function summarize(differences: readonly Difference[], examplesMax: number): string[] {
  const byFact = Map.groupBy(differences, ({ fact }) => fact);
  const stepsOf = (fact: string): string => [...new Set(byFact.get(fact)?.map(({ step }) => step))].join("\n");
  return [...Map.groupBy(byFact.keys(), stepsOf)].map(([joined, facts]) => {
    const steps = joined.split("\n");
    const more = steps.length > examplesMax ? [`and ${steps.length - examplesMax} more`] : [];
    return [...steps.slice(0, examplesMax), ...more, ...facts.map((fact) => `  ${fact}`)].join("\n");
  });
}
