// An incident as labelled sentences, which the command line and the dashboard both show. Pure.
import { counted, formatDuration } from "@keelson/base";
import type { AffectedVolume, AffectedWorkload } from "./affected.ts";
import type { IncidentReport } from "./read-incidents.ts";

/** One statement about an incident. Further lines of a text are commands to paste. */
export type IncidentRow = {
  readonly label: "failed" | "down" | "volume" | "did" | "to do" | "unknown";
  readonly text: string;
  readonly atMs?: number;
};

/** "for 1m5s" or "for 1m5s so far". */
export function lastingText(startMs: number, endMs: number | undefined, nowMs: number): string {
  const seconds = Math.max(1, Math.round(((endMs ?? nowMs) - startMs) / 1000));
  return `for ${formatDuration(1000 * seconds)}${endMs === undefined ? " so far" : ""}`;
}

/** What failed, what was down, what the cluster did, and what is left to do. */
export function incidentRows(report: IncidentReport, nowMs: number): readonly IncidentRow[] {
  const { problems, workloads, moreWorkloads, volumes, actions, unknown } = report;
  const toDo = [
    ...problems.filter(({ endMs }) => endMs === undefined).map(({ remedy }) => remedy),
    ...workloads.filter(({ wholeMs }) => wholeMs === undefined).map(stillShortText),
    ...volumes.filter(({ isLost }) => isLost).map((volume) => `Restore the data of ${nameOf(volume)} from a backup.`),
  ];
  const more = moreWorkloads === 0 ? [] : [`${counted(moreWorkloads, "more workload")} had pods there`];
  return [
    ...problems.map(({ message, startMs, endMs }): IncidentRow => {
      return { label: "failed", atMs: startMs, text: `${message} (${lastingText(startMs, endMs, nowMs)})` };
    }),
    ...rowsOf("down", [...workloads.map((workload) => downtimeText(workload, nowMs)), ...more]),
    ...rowsOf("volume", volumes.map(volumeText)),
    ...actions.map(({ atMs, text, count }): IncidentRow => {
      return { label: "did", atMs, text: count === 1 ? text : `${text} (and ${count - 1} more like it)` };
    }),
    ...rowsOf("to do", toDo.length === 0 && unknown.length === 0 ? ["Nothing."] : [...new Set(toDo)]),
    ...rowsOf("unknown", unknown),
  ];
}

function rowsOf(label: IncidentRow["label"], texts: readonly string[]): readonly IncidentRow[] {
  return texts.map((text) => ({ label, text }));
}

function nameOf({ object, ref }: AffectedWorkload | AffectedVolume): string {
  return `${object} -n ${ref.namespace}`;
}

function downtimeText(workload: AffectedWorkload, nowMs: number): string {
  const { pods, readyPods, startMs, servingMs, wholeMs, isConfirmed } = workload;
  const lacking = `${pods.length} of ${counted(readyPods, "pod")}`;
  const untilWhole = lastingText(startMs, wholeMs, nowMs);
  if (!isConfirmed) return `${nameOf(workload)} had ${lacking} there, which may not have served ${untilWhole}`;
  if (servingMs === startMs) return `${nameOf(workload)} lacked ${lacking} ${untilWhole}`;
  const rest = servingMs === wholeMs ? "" : `, and lacked some ${untilWhole}`;
  return `${nameOf(workload)} had no ready pod ${lastingText(startMs, servingMs, nowMs)}${rest}`;
}

function stillShortText(workload: AffectedWorkload): string {
  return `${workload.object} still lacks pods:\n    keelson why ${nameOf(workload)}`;
}

function volumeText(volume: AffectedVolume): string {
  const fate = volume.isLost ? ", and are lost: the claim has since been deleted" : "";
  return `the data of ${nameOf(volume)} were on the disk of ${volume.machine}${fate}`;
}
