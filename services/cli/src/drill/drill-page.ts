// The report of a drill as a self-contained HTML page, in the form of a scenario's.
import { badge, chart, type ChartMark, markup, page, table } from "@keelson/operator-chaos";
import type { DrillCourse, DrillReport } from "./drill.ts";

/** `lines` is the report as the terminal shows it, whose first line is the verdict. */
export function drillPage({ verdict, steps }: DrillReport, course: DrillCourse, lines: readonly string[]): string {
  const { startedMs, endMs, kills, calls } = course;
  const marks = kills.flatMap(({ step, atMs }): ChartMark[] => {
    const fault = { kind: "fault", label: `kill -9 of ${step.killed}`, atMs } as const;
    if (step.healthyAfterMs === undefined) return [fault];
    return [fault, { kind: "heal", label: "all are healthy", atMs: atMs + step.healthyAfterMs }];
  });
  const took = (ms: number | undefined): string => (ms === undefined ? "not shown" : `${ms} ms`);
  const rows = steps.map(({ component, killed, workingAfterMs, healthyAfterMs, successor = "" }, i) => [
    ...[i + 1, component, killed],
    ...[took(workingAfterMs), took(healthyAfterMs), successor],
  ]);
  const head = ["Fault", "Component", "Killed", "Working after", "All healthy after", "Next leader"];
  const ofKills = markup`<section>${chart({ startedMs, endMs, marks, calls })}</section>
<section><h2>Recoveries</h2>${table(head, rows)}</section>`;
  return page(
    "Chaos drill",
    markup`<h1>Chaos drill ${badge(verdict === "passed", verdict)}</h1>
<p class="dim">${course.date}</p>
<section>${lines.map((line) => markup`<p>${line.trim()}</p>`)}</section>
${steps.length === 0 ? "" : ofKills}`,
  );
}
