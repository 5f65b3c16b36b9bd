// The table at the end of a run: the verdicts for each harm, and for the flips also by kind of file.
import type { DamageOrder } from "../../../chaos/faults/damage-member.ts";
import { type Outcome, verdicts } from "./round.ts";

/** Without an outcome, the round found nothing to damage. */
export type Result = { readonly name: string; readonly harm: DamageOrder["harm"]; readonly outcome?: Outcome };

export function summarize(results: readonly Result[]): string {
  const done = results.flatMap(({ harm, outcome }) => (outcome === undefined ? [] : [{ harm, ...outcome }]));
  const flips = done.filter(({ harm }) => harm === "flipped");
  const groups = [
    ...Map.groupBy(done, ({ harm }) => harm),
    ...Map.groupBy(flips, ({ kind }) => `flipped in ${kind}`),
    ["all", done] as const,
  ];
  const rows = [
    ["damage", "rounds", ...verdicts, "repaired", "with a new ID", "slowest, s"],
    ...groups.map(([name, outcomes]) => [name, ...figuresOf(outcomes).map(String)]),
  ];
  const answers = done.reduce((sum, { checkedAnswers }) => sum + checkedAnswers, 0);
  const lines = rows.map(([name = "", ...cells]) => name.padEnd(40) + cells.map((cell) => cell.padStart(15)).join(""));
  return [...lines, `${answers} answers were checked`].join("\n");
}

function figuresOf(outcomes: readonly Outcome[]): readonly number[] {
  const whole = outcomes.filter(({ verdict }) => verdict === "whole");
  return [
    outcomes.length,
    ...verdicts.map((one) => outcomes.filter(({ verdict }) => verdict === one).length),
    whole.filter(({ isRepaired }) => isRepaired).length,
    whole.filter(({ isReplaced }) => isReplaced).length,
    Math.round(Math.max(0, ...whole.map(({ wholeMs }) => wholeMs)) / 100) / 10,
  ];
}
