// The report of a run as text for the terminal and as one JSON object. run-page.ts has the page.
import { missedObjectives, timesOf, type RunResult } from "./result.ts";
import { inconclusiveReasons, outcomes, type Verdict } from "./verdict.ts";

export type RunContext = {
  readonly seed: number;
  readonly seconds: number;
  readonly machine: string;
  readonly date: string;
  /** Load average when the run began: says how quiet the machine was. */
  readonly load: number;
};

function passed(result: RunResult): boolean {
  return result.violations.length === 0 && missedObjectives(result).length === 0;
}

/** `verdict` is the campaign's, and says whether a missed objective counts. */
export function textReport(result: RunResult, verdict: Verdict): string {
  const times = timesOf(result.recoveries);
  const word = outcomes[verdict].toUpperCase();
  const lines = [`${word}  ${result.scenario.name}: ${result.scenario.fault}`];
  lines.push(
    `      ${Object.entries(result.counts)
      .map(([name, count]) => `${count} ${name}`)
      .join(", ")}`,
  );
  if (result.violations.length === 0) lines.push(`      no violation: ${result.checkers.join(", ")}`);
  if (times !== undefined) {
    lines.push(
      `      recovery: median ${ms(times.median)}, worst ${ms(times.worst)} of ${times.count} (${result.scenario.objective})`,
    );
  }
  if (result.scenario.starts === "application") lines.push(...pathLines(result));
  for (const missed of missedObjectives(result)) lines.push(`      objective missed: ${missed}`);
  const reason = inconclusiveReasons[verdict];
  if (reason !== undefined) lines.push(`      ${reason}`);
  for (const { checker, text } of result.violations) lines.push(`      violation (${checker}): ${text}`);
  return `${lines.join("\n")}\n`;
}

/** One line for each path to an application. */
function pathLines({ recoveries }: RunResult): readonly string[] {
  return [...Map.groupBy(recoveries, ({ label }) => label)].map(([path, own]) => {
    const { median = 0, worst = 0 } = timesOf(own) ?? {};
    return `        ${path.padEnd(43)} median ${ms(median).padStart(8)}, worst ${ms(worst).padStart(8)} of ${own.length}`;
  });
}

export function jsonReport(result: RunResult, context: RunContext): Readonly<Record<string, unknown>> {
  const { scenario, recoveries, violations, counts, marks, startedMs } = result;
  return {
    scenario: scenario.name,
    passed: passed(result),
    seed: context.seed,
    seconds: context.seconds,
    machine: context.machine,
    date: context.date,
    load: context.load,
    invariant: scenario.invariant,
    objective: scenario.objective,
    objectiveMs: scenario.objectiveMs,
    times: timesOf(recoveries),
    recoveries,
    missed: missedObjectives(result),
    violations,
    counts,
    marks: marks.map(({ kind, label, atMs }) => ({ kind, label, atMs: Math.round(atMs - startedMs) })),
  };
}

function ms(value: number): string {
  return `${Math.round(value)} ms`;
}
