// The runs of one schedule are a series, whatever their kind: Jobs, backups, pipelines. The latest run that has a result
// says how the series is now, however old it is, and the runs before it are over.
import { objectsAt, textAt } from "@keelson/api";
import { statementOf } from "../status/statement.ts";
import type { Cluster } from "./cluster.ts";
import { type Found, isCustom, isResource, resourceName } from "./object-ref.ts";
import { labelsOf } from "./pods.ts";
import { createdMs, timeAt } from "./times.ts";

/** A kind or a label's key with one of these words is about a schedule. */
export const scheduleWords = /schedule(?!r)|cron|recurring|periodic/i;
/** A date, or a count of seconds or minutes since 1970, at the end of a name or before a dash. */
const timeInName = /(?<=[-.])(?:\d{4}-\d\d-\d\d|\d{8})[\dtz.-]*(?=-|$)/;
/** What Kubernetes appends to a `generateName`. */
const randomSuffix = /-[bcdfghj-np-tv-z24-9]{5}$/;
/** An object with one of these in its status stands for one run. */
const endFields = ["completionTime", "completionTimestamp", "completedAt", "finishedAt", "stoppedAt", "endTime"];

/** When a run ended, if its status tells. */
export function endOf({ object }: Found): number | undefined {
  return endFields.map((name) => timeAt(object, "status", name)).find((atMs = 0) => atMs > 0);
}

/** The names of the schedules that an object's owners and labels name. */
export function schedulesOf({ object }: Found): readonly string[] {
  const owners = objectsAt(object, "metadata", "ownerReferences").filter((one) =>
    scheduleWords.test(textAt(one, "kind")),
  );
  const labels = Object.entries(labelsOf(object)).filter(([key]) => scheduleWords.test(key));
  return [...owners.map((one) => textAt(one, "name")), ...labels.map(([, value]) => value)];
}

/** Of the runs of one schedule, the latest that has a result and those that began after it, the oldest first. */
export function presentRuns(runs: readonly Found[]): readonly Found[] {
  const sorted = runs.toSorted((a, b) => (createdMs(a.object) ?? 0) - (createdMs(b.object) ?? 0));
  const latest = sorted.findLast(hasResult);
  if (latest === undefined) return sorted;
  // Objects with the same time in their names are the parts of one run.
  const time = timeInName.exec(latest.ref.name)?.[0];
  const first = sorted.findIndex((run) => run === latest || (time !== undefined && run.ref.name.includes(time)));
  return sorted.slice(first);
}

/** Whether a later run of the same series has a result. Undefined for an object that belongs to no series. */
export function isSuperseded(cluster: Cluster, run: Found): boolean | undefined {
  const key = seriesKeyOf(run);
  if (key === undefined) return undefined;
  const resource = resourceName(run.ref);
  const place = `${resource}/${run.ref.namespace}`;
  const bySeries = cluster.once(seriesKeyOf, place, () =>
    Map.groupBy(cluster.list(resource, run.ref.namespace), seriesKeyOf),
  );
  const present = cluster.once(presentRuns, `${place} ${key}`, () => {
    const runs = bySeries.get(key) ?? [];
    // One sign alone proves nothing: a number may be a hash, and a volume may have the label of its backups' schedule.
    const haveEnds = resource === "jobs.batch" || runs.some((one) => endOf(one) !== undefined);
    const isSeries =
      schedulesOf(run).length > 0 ? haveEnds || timeInName.test(run.ref.name) : haveEnds && runs.length > 1;
    return isSeries ? new Set(presentRuns(runs)) : undefined;
  });
  return present && !present.has(run);
}

/** A text that is equal for the runs of one schedule: its name, and theirs without what changes from run to run. */
function seriesKeyOf(run: Found): string | undefined {
  if (!isCustom(run.ref) && !isResource(run.ref, "jobs.batch")) return undefined;
  const schedules = schedulesOf(run);
  const name = run.ref.name.replace(randomSuffix, "");
  if (timeInName.test(name)) return [...schedules, name.replace(timeInName, "")].join(" ");
  if (schedules.length === 0) return undefined;
  return [...schedules, name === run.ref.name ? name.replace(/-[a-z]*\d[a-z\d]*$/, "") : name].join(" ");
}

/** A run that was cancelled, is still going, or has no status says nothing about its series. */
function hasResult(run: Found): boolean {
  const { tone, summary = "" } = statementOf(run.object) ?? {};
  if (endOf(run) !== undefined) return tone === "bad" || tone === "unmet" || tone === "good";
  return tone === "bad" || (tone === "good" && /complete|succe|finished/i.test(summary));
}
