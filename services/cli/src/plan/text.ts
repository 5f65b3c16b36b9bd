// Prints a report for a terminal: the verdict first, then the sections with the worst grade first.
import type { Report } from "@keelson/plan/report";
import { nameOf, sectionsOf, verdictText } from "@keelson/plan/sections";
import type { Output } from "../history/output.ts";
import { leadingObjectsMax } from "./limits.ts";

/** Prints the report. Its names and messages cannot control the terminal. */
export function printReport(output: Output, report: Report): void {
  output.line([
    ({ safe: "green", harmful: "red", incomplete: "yellow" } as const)[report.verdict],
    verdictText(report),
  ]);
  const deleted = report.objects.filter(({ action, isDirect }) => action === "deleted" && isDirect);
  if (deleted.length > 0)
    output.line(
      `Deletes ${deleted
        .slice(0, leadingObjectsMax)
        .map(({ object }) => nameOf(object))
        .join(", ")}${deleted.length > leadingObjectsMax ? ` and ${deleted.length - leadingObjectsMax} more` : ""}.`,
    );
  for (const { title, grade, isHarmful, rows } of sectionsOf(report)) {
    output.line();
    output.line([isHarmful ? "red" : grade === "unknown" ? "yellow" : "bold", title]);
    output.table(rows.flatMap(({ object, text }) => (object === undefined ? [] : [[`  ${nameOf(object)}`, text]])));
    for (const { object, text } of rows) if (object === undefined) output.line(`  ${text}`);
  }
  const remarks = remarksOf(report);
  if (remarks.length === 0) return;
  output.line();
  output.line(["bold", "Not simulated"]);
  for (const message of remarks) output.line(`  ${message}`);
}

/** Returns the caveats that are not among the report's consequences already. */
export function remarksOf({ notSimulated, consequences }: Report): readonly string[] {
  const shown = new Set(consequences.map(({ message }) => message));
  return notSimulated.map(({ message }) => message).filter((message) => !shown.has(message));
}
