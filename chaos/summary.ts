// Summarizes many runs as text, HTML and JSON: one line per scenario with its invariant, objective, median and worst
// recovery, and overall verdict.
import { machine, minutes, type Run } from "./campaign.ts";
import type { Scenario } from "./contract.ts";
import { badge, markup, page, table } from "@keelson/operator-chaos";
import { timesOf, type Times } from "./result.ts";
import { outcomes, overallOutcome, type Verdict } from "./verdict.ts";

export type Line = {
  readonly scenario: Scenario;
  readonly runs: readonly Run[];
  readonly times: Times | undefined;
  readonly verdict: Verdict;
  readonly repeated: number;
};

/** Verdicts, most severe first. */
const severity: readonly Verdict[] = ["violation", "broken", "missed", "starved", "undersampled", "skipped", "passed"];

export function linesOf(runs: readonly Run[]): Line[] {
  const scenarios = [...new Set(runs.map(({ scenario }) => scenario))];
  return scenarios.map((scenario) => {
    const own = runs.filter((run) => run.scenario === scenario);
    return {
      scenario,
      runs: own,
      times: timesOf(own.flatMap(({ result }) => result?.recoveries ?? [])),
      verdict: severity.find((verdict) => own.some((run) => run.verdict === verdict)) ?? "passed",
      repeated: own.filter(({ repeated }) => repeated).length,
    };
  });
}

export function summaryText(runs: readonly Run[]): string {
  const rows = linesOf(runs).map((line) => [
    line.scenario.name,
    objectiveOf(line.scenario),
    line.times === undefined ? "" : `${Math.round(line.times.median)}`,
    line.times === undefined ? "" : `${Math.round(line.times.worst)}`,
    line.times === undefined ? "" : `${line.times.count}`,
    verdictOf(line),
    line.scenario.invariant,
  ]);
  const head = ["scenario", "objective", "median", "worst", "of", "verdict", "holds besides the invariants of all"];
  const widths = head.map((title, i) => Math.max(title.length, ...rows.map((row) => row[i]?.length ?? 0)));
  const render = (row: readonly string[]): string =>
    row
      .map((cell, i) => (i >= 2 && i <= 4 ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0)))
      .join("  ")
      .trimEnd();
  return `${[head, ...rows].map(render).join("\n")}\n${countsOf(runs)}\n`;
}

export function summaryJson(runs: readonly Run[]): unknown {
  return {
    machine: machine(),
    date: new Date().toISOString(),
    passed: overallOutcome(runs) === "pass",
    outcome: overallOutcome(runs),
    scenarios: linesOf(runs).map(({ scenario, times, verdict, repeated, runs: own }) => ({
      scenario: scenario.name,
      invariant: scenario.invariant,
      objective: scenario.objective,
      objectiveMs: scenario.objectiveMs,
      times,
      verdict,
      repeated,
      runs: own.map((run) => ({
        round: run.round,
        verdict: run.verdict,
        problem: run.problem,
        violations: run.result?.violations ?? [],
        recoveries: run.result?.recoveries.map(({ label, ms }) => ({ label, ms: Math.round(ms) })) ?? [],
        starvation: run.starvation,
        tookMs: Math.round(run.tookMs),
      })),
    })),
  };
}

export function summaryHtml(runs: readonly Run[]): string {
  const rows = linesOf(runs).map((line) => {
    const { scenario, times } = line;
    return [
      scenario.name,
      scenario.fault,
      scenario.invariant,
      objectiveOf(scenario),
      times === undefined ? "" : `${Math.round(times.median)} / ${Math.round(times.worst)} of ${times.count}`,
      outcomes[line.verdict] === "inconclusive" ? verdictOf(line) : badge(line.verdict === "passed", verdictOf(line)),
      line.runs.map((run) => (run.page === undefined ? "" : markup`<a href="${run.page}">${run.round}</a> `)),
    ];
  });
  const head = ["Scenario", "Fault", "Own invariant", "Objective, ms", "Median / worst, ms", "Verdict", "Runs"];
  const about = `${countsOf(runs)} ${machine()}, ${new Date().toISOString()}.`;
  return page("Chaos", markup`<h1>Chaos</h1><p class="dim">${about}</p><section>${table(head, rows)}</section>`);
}

/** For a README: the same as a table in Markdown. */
export function summaryMarkdown(runs: readonly Run[]): string {
  const rows = linesOf(runs).map(
    (line) =>
      `| \`${line.scenario.name}\` | ${objectiveOf(line.scenario)} | ${
        line.times === undefined
          ? "–"
          : `${Math.round(line.times.median)} / ${Math.round(line.times.worst)} of ${line.times.count}`
      } | ${verdictOf(line)} |`,
  );
  return `| Scenario | Objective, ms | Median / worst, ms | Verdict |\n|---|---|---|---|\n${rows.join("\n")}\n`;
}

function objectiveOf({ objectiveMs, medianObjectiveMs }: Scenario): string {
  if (objectiveMs === undefined) return "–";
  return medianObjectiveMs === undefined ? `≤ ${objectiveMs}` : `≤ ${objectiveMs}, median ≤ ${medianObjectiveMs}`;
}

function verdictOf({ verdict, repeated, runs }: Line): string {
  const bad = runs.filter((run) => run.verdict === verdict).length;
  const share = runs.length > 1 && verdict !== "passed" ? ` ${bad} of ${runs.length}` : "";
  return `${verdict}${share}${repeated > 0 ? `, ${repeated} repeated` : ""}`;
}

function countsOf(runs: readonly Run[]): string {
  const counts = severity
    .toReversed()
    .map((verdict) => [verdict, runs.filter((run) => run.verdict === verdict).length] as const)
    .filter(([, count]) => count > 0);
  const told = counts.map(([verdict, count]) => `${count} ${verdict}`).join(", ");
  return `${overallOutcome(runs).toUpperCase()}  ${runs.length} runs in ${minutes(runs.reduce((sum, { tookMs }) => sum + tookMs, 0))}: ${told}.`;
}
