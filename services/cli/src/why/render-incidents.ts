// Lays incidents and the cluster's own problems out for a terminal. Pure. `Output.line` escapes the texts.
import type { ClusterProblem } from "@keelson/findings/problems";
import { type IncidentReport, type IncidentRow, incidentRows, lastingText } from "@keelson/why/incidents";
import type { Span } from "../history/output.ts";
import { formatTime } from "../history/render.ts";

type Line = readonly Span[];

const labelWidth = 9;

/** A heading with the times and the cause, and a row for each statement with one of `labels`, by default all. */
export function incidentLines(
  incident: IncidentReport,
  nowMs: number,
  labels?: readonly IncidentRow["label"][],
): readonly Line[] {
  const { title, severity, startMs, endMs } = incident;
  const rows = incidentRows(incident, nowMs).filter(({ label }) => labels?.includes(label) ?? true);
  return [
    [
      ["yellow", `${formatTime(startMs)} to ${endMs === undefined ? "now" : formatTime(endMs)}  `],
      [severity === "critical" ? "red" : "bold", title],
      ["dim", ` (${lastingText(startMs, endMs, nowMs)})`],
    ],
    ...rows.flatMap(({ label, text, atMs }, index) =>
      rowLines(
        rows[index - 1]?.label === label ? "" : label,
        atMs === undefined ? text : `${formatTime(atMs)} ${text}`,
      ),
    ),
  ];
}

/** A problem of the cluster with its remedy. */
export function clusterProblemLines(
  { severity, message, remedy, startMs }: ClusterProblem,
  nowMs: number,
): readonly Line[] {
  return [
    [
      ["cyan", "cluster: "],
      [severity === "critical" ? "red" : "yellow", message],
      ["dim", ` (${lastingText(startMs, nowMs, nowMs)})`],
    ],
    ...rowLines("advice", remedy),
  ];
}

function rowLines(label: string, text: string): readonly Line[] {
  return text.split("\n").map((line, index) => ["  ", ["dim", (index === 0 ? label : "").padEnd(labelWidth)], line]);
}
