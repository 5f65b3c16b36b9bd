// The report of one run as a self-contained HTML page.
import { badge, chart, markup, type Markup, page, table } from "@keelson/operator-chaos";
import type { RunContext } from "./report.ts";
import { missedObjectives, type RunResult, timesOf } from "./result.ts";
import { inconclusiveReasons, type Verdict } from "./verdict.ts";

/** `verdict` is the campaign's, and says whether a missed objective counts. */
export function htmlReport(result: RunResult, context: RunContext, verdict: Verdict): string {
  const { name, fault, invariant } = result.scenario;
  const reason = inconclusiveReasons[verdict];
  const word = verdict === "passed" ? "passed" : reason === undefined ? "failed" : "inconclusive";
  const recoveries = result.recoveries.map(({ label, ms }) => [label, milliseconds(ms)]);
  return page(
    `Chaos: ${name}`,
    markup`<h1>${name} ${badge(verdict === "passed", word)}</h1>
${reason === undefined ? "" : markup`<p>Inconclusive: ${reason}.</p>`}
<p>Fault: ${fault}.</p>
<p>Invariant: ${invariant}.</p>
<p class="dim">Seed ${context.seed} · ${context.machine} · load ${context.load.toFixed(1)} · ${context.date}</p>
<section>${figures(result)}</section>
<section>${chart(result)}</section>
<section><h2>Verdicts</h2>${verdicts(result)}</section>
<section><h2>Timeline</h2>${timeline(result)}</section>
${recoveries.length === 0 ? "" : markup`<section><h2>Recoveries</h2>${table(["After", "Took"], recoveries)}</section>`}`,
  );
}

function figures({ recoveries, counts }: RunResult): Markup {
  const times = timesOf(recoveries);
  const ofTimes = times && {
    "median recovery": milliseconds(times.median),
    "worst recovery": milliseconds(times.worst),
  };
  const all = Object.entries({ ...ofTimes, ...counts });
  return markup`<dl>${all.map(([name, value]) => markup`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`;
}

function verdicts(result: RunResult): Markup {
  const { checkers, scenario, violations } = result;
  const rows = [...new Set([...violations.map(({ checker }) => checker), ...checkers])].map((name) => {
    const found = violations.filter(({ checker }) => checker === name).map(({ text }) => markup`<div>${text}</div>`);
    return [name, badge(found.length === 0, found.length === 0 ? "passed" : "violated"), found];
  });
  const missed = missedObjectives(result);
  const details = [scenario.objective, ...missed].map((text) => markup`<div>${text}</div>`);
  const limit = scenario.objectiveMs === undefined ? "" : ` (≤ ${scenario.objectiveMs} ms)`;
  const objective = [
    `recovery objective${limit}`,
    badge(missed.length === 0, missed.length === 0 ? "met" : "missed"),
    details,
  ];
  return table(["Checker", "Verdict", "Details"], limit === "" && missed.length === 0 ? rows : [...rows, objective]);
}

function timeline({ marks, startedMs }: RunResult): Markup {
  let faults = 0;
  const rows = marks
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ kind, label, atMs }) => [
      `${((atMs - startedMs) / 1000).toFixed(2)} s`,
      kind === "fault" ? markup`<span class="bad">fault ${++faults}</span>` : kind,
      label,
    ]);
  return table(["Time", "Kind", "Event"], rows);
}

function milliseconds(value: number): string {
  return `${Math.round(value)} ms`;
}
