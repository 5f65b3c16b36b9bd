// What the changes of one pod say about its health: whether it worked, for how long, and when it began to fail.
import { conditionOf, isTerminating, type JsonObject, type JsonValue, objectAt, textAt } from "@keelson/api";
import { containerStatusesOf, isReady } from "@keelson/findings";
import type { LoadedChange, Row } from "@keelson/history";
import { loopPeriodsMin, settledMs, stableMs } from "./limits.ts";

/** The beginning of a pod's failure. Its revisions are 0 if they are older than the history. */
export type Failure = {
  readonly revision: number;
  readonly atMs: number;
  /** The container that failed had started by this revision. */
  readonly startRevision: number;
};

export type PodLife = {
  /** Its last version before it was told to stop. */
  readonly pod: JsonObject;
  /** 0 if it is older than the history. */
  readonly createdRevision: number;
  /** The longest time for which it was ready; undefined if it never was. A pod that succeeded counts as stable. */
  readonly readyMs: number | undefined;
  /** The beginning of the failure from which it has not recovered. */
  readonly failure: Failure | undefined;
};

/** A pod that was deleted before it had been running for this long may just have been starting. */
const startingMs = 30_000;
const rowsAtEachEnd = 16;
const longestPauses = 4;

/** Of a pod's rows, oldest first, those worth reading. A healthy pod is not written, so a failure follows a pause. */
export function tellingRows(rows: readonly Row[]): readonly Row[] {
  const pauses = rows.map((row, index) => ({ index, ms: row.timeMs - (rows[index - 1] ?? row).timeMs }));
  const long = [...pauses.toSorted((a, b) => b.ms - a.ms).slice(0, longestPauses)];
  long.push(...pauses.filter(({ ms }) => ms >= stableMs).slice(-longestPauses));
  const isAfterPause = (index: number): boolean =>
    long.some((pause) => index >= pause.index && index <= pause.index + 1);
  return rows.filter(
    (_, index) => index < rowsAtEachEnd || index >= rows.length - rowsAtEachEnd || isAfterPause(index),
  );
}

/** `changes` are oldest first, and `current` is undefined for a pod that is gone. */
export function lifeOf(changes: readonly LoadedChange[], current: JsonObject | undefined, nowMs: number): PodLife {
  const end = changes.find(({ after }) => after === undefined || isTerminating(after));
  const lived = end === undefined ? changes : changes.slice(0, changes.indexOf(end));
  const pod = end?.before ?? current ?? lived.at(-1)?.after ?? {};
  const createdRevision = changes.find(({ row }) => row.type === "create")?.row.revision ?? 0;
  if (textAt(pod, "status", "phase") === "Succeeded")
    return { pod, createdRevision, readyMs: stableMs, failure: undefined };
  const endMs = end?.row.timeMs ?? nowMs;
  const periods = lived
    .filter(({ before, after }) => isReady(before) && !isReady(after))
    .map((change) => ({ change, ms: readyFor(change.before, change.row.timeMs) }));
  const lastMs = isReady(pod) ? readyFor(pod, endMs) : 0;
  const readyMs = isReady(pod) || periods.length > 0 ? Math.max(lastMs, ...periods.map(({ ms }) => ms)) : undefined;
  const crash = lived.find(({ after }) => hasCrashed(after));
  const { lastGood, loopMs } = lastGoodOf(periods);
  // Being ready between two crashes is no recovery. The probe that killed the container may not have run again yet.
  const isKilledAgain = periods.length > 1 && hasCrashed(pod);
  const recoveryMs = Math.max(settledMs, 2 * (loopMs ?? (isKilledAgain ? (periods.at(-1)?.ms ?? 0) : 0)));
  if (isReady(pod) && (lastMs >= Math.min(stableMs, recoveryMs) || (periods.length === 0 && crash === undefined)))
    return { pod, createdRevision, readyMs, failure: undefined };
  // The oldest version that the history has of a pod that is older than the history.
  const inherited = createdRevision === 0 ? (lived[0]?.before ?? pod) : undefined;
  if (lastGood === undefined && !isReady(inherited) && hasStarted(inherited)) {
    const atMs = Date.parse(textAt(conditionOf(inherited ?? {}, "Ready"), "lastTransitionTime")) || 0;
    return { pod, createdRevision, readyMs, failure: { revision: 0, atMs, startRevision: 0 } };
  }
  const start = lived.find(({ after }) => hasStarted(after));
  const isStuck = start !== undefined && (end === undefined || endMs - start.row.timeMs >= startingMs);
  const first = lastGood?.change ?? periods[0]?.change ?? crash ?? (isStuck ? start : undefined);
  if (first === undefined) return { pod, createdRevision, readyMs, failure: undefined };
  const { revision, timeMs } = first.row;
  // The run that failed began with the last change before it at which a container's start time moved.
  const run = lived.findLast((one) => one.row.id <= first.row.id && startsOf(one.after).some(isNewIn(one.before)));
  return { pod, createdRevision, readyMs, failure: { revision, atMs: timeMs, startRevision: run?.row.revision ?? 0 } };
}

/** A time for which a pod was ready, and the change that ended it. */
type Period = { readonly change: LoadedChange; readonly ms: number };

/**
 * The last period in which the pod worked. A failure from which it recovered, such as a short outage of its database,
 * lies before that. But a crash loop is ready for about the same time, `loopMs`, again and again, and began before the
 * second of those times.
 */
function lastGoodOf(periods: readonly Period[]): { readonly lastGood: Period | undefined; readonly loopMs?: number } {
  const settled = periods.filter(({ ms }) => ms >= settledMs);
  const last = settled.at(-1);
  if (last === undefined || last.ms >= stableMs) return { lastGood: last };
  const before = settled.findLastIndex(({ ms }) => ms > 2 * last.ms || 2 * ms < last.ms);
  if (settled.length - 1 - before < loopPeriodsMin) return { lastGood: last };
  const longer = settled[before];
  return { lastGood: longer !== undefined && longer.ms > last.ms ? longer : settled[before + 1], loopMs: last.ms };
}

/** When the latest run of each container began. */
function startsOf(pod: JsonObject | undefined): readonly string[] {
  return containerStatusesOf(pod).flatMap((status) => {
    const at = startedAtOf(status);
    return at === "" ? [] : `${textAt(status, "name")} ${at}`;
  });
}

function isNewIn(before: JsonObject | undefined): (start: string) => boolean {
  return (start) => !startsOf(before).includes(start);
}

/** When the container's latest run began, as a timestamp; empty if it has not run. */
export function startedAtOf(status: JsonValue | undefined): string {
  return (
    textAt(status, "state", "running", "startedAt") ||
    textAt(status, "state", "terminated", "startedAt") ||
    textAt(status, "lastState", "terminated", "startedAt")
  );
}

function readyFor(pod: JsonObject | undefined, untilMs: number): number {
  return Math.max(0, untilMs - Date.parse(textAt(conditionOf(pod ?? {}, "Ready"), "lastTransitionTime")) || 0);
}

function hasStarted(pod: JsonObject | undefined): boolean {
  const isRunning = (status: JsonValue): boolean => Object.hasOwn(objectAt(status, "state"), "running");
  return hasCrashed(pod) || containerStatusesOf(pod).some(isRunning);
}

function hasCrashed(pod: JsonObject | undefined): boolean {
  return containerStatusesOf(pod).some(
    (status) =>
      Number(textAt(status, "state", "terminated", "exitCode")) !== 0 ||
      Object.hasOwn(objectAt(status, "lastState"), "terminated"),
  );
}
