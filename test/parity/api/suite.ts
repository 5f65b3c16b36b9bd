// Compares one kind: generates its cases, gets both servers' outcomes, and adds them to the report.
import { type Case, casesOf, type FieldFacts } from "./cases.ts";
import type { ListedDifference } from "./compare.ts";
import type { Coverage } from "./coverage.ts";
import { edited } from "./edits.ts";
import { readEnums } from "./enums.ts";
import { type Fixture, readYaml } from "./fixtures.ts";
import type { Outcome } from "./outcome.ts";
import type { Report } from "./report.ts";
import { transportOf } from "./requests.ts";
import { baseCases } from "./run-kind.ts";

export type KindCases = { readonly fixture: Fixture; readonly cases: ReadonlyMap<string, readonly Case[]> };

type Shared = { readonly newerFields: readonly string[]; readonly differences: readonly ListedDifference[] };

const [shared] = readYaml<Shared>("all-kinds.yaml") as [Shared];

/** The listed differences that apply to every kind. */
export const sharedDifferences: readonly ListedDifference[] = shared.differences;

export function generate(fixtures: readonly Fixture[]): KindCases[] {
  const facts: FieldFacts = { enums: readEnums(), newer: new Set(shared.newerFields) };
  return fixtures.map((fixture) => ({ fixture, cases: casesOf(fixture, facts) }));
}

/** Every case of a kind by its full name, with the cases that each base has of itself. */
export function* allCases({ fixture, cases }: KindCases): Generator<{ name: string; base: string; case: Case }> {
  for (const [base, list] of cases) {
    const hasStatus = fixture.bases[base]?.object["status"] !== undefined;
    for (const each of [baseCases.create, ...(hasStatus ? [baseCases.status] : []), ...list])
      yield { name: `${base}: ${each.name}`, base, case: each };
  }
}

export type Comparison = {
  readonly upstream: ReadonlyMap<string, Outcome>;
  readonly ours: ReadonlyMap<string, Outcome>;
  readonly isWanted: (name: string) => boolean;
  readonly report: Report;
  readonly coverage?: Coverage | undefined;
};

export function compareKind(kind: KindCases, { upstream, ours, isWanted, report, coverage }: Comparison): void {
  const { fixture } = kind;
  const listed = [...(fixture.differences ?? []), ...sharedDifferences];
  for (const { name, base, case: each } of allCases(kind)) {
    if (!isWanted(name)) continue;
    const transport = transportOf(each, fixture.served);
    const outcomes = { upstream: upstream.get(name), ours: ours.get(name) };
    report.add({ name: `${fixture.name} ${name}`, transport, ...outcomes }, listed);
    if ((outcomes.upstream?.code ?? 500) < 300)
      coverage?.add(fixture.served, edited(fixture.bases[base]?.object ?? {}, each.edits));
  }
}
