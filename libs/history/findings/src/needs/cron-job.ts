// A CronJob needs its latest Job to work, and needs to get its next one.
import { type CronTimes, fieldAt, listAt, parseCron, textAt } from "@keelson/api";
import { warningsOf } from "../cluster/events.ts";
import { displayName, type Found } from "../cluster/object-ref.ts";
import { presentRuns } from "../cluster/series.ts";
import { timeAt, writtenMs } from "../cluster/times.ts";
import { ownedBy } from "../cluster/workloads.ts";
import { clockSkewMaxMs, startGraceMs } from "../limits.ts";
import { type Context, type Problem, problemsOf, type Rule } from "../rule.ts";
import { rejectersOf } from "./admission.ts";
import { suspension } from "./workload.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;

/** The problems of a CronJob. */
export const cronJobProblems: Rule = (context, found) => {
  const { ref, object } = found;
  if (fieldAt(object, "spec", "suspend") === true) return [suspension(found)];
  const causes = problemsOf(context, presentRuns(ownedBy(context.cluster, found, "jobs.batch")).toReversed());
  if (causes.length === 0) return [...postponedSchedule(context, found), ...missedSchedule(context, found)];
  return [{ ref, reason: "DependencyStuck", summary: "has a problem with its latest Job", causes }];
};

/** The controller starts no Job before the last scheduled time, even if a wrong clock has put that in the future. */
function postponedSchedule({ cluster, doubt }: Context, { ref, object }: Found): readonly Problem[] {
  const hasRun = timeAt(object, "status", "lastScheduleTime") !== undefined;
  const path = hasRun ? ["status", "lastScheduleTime"] : ["metadata", "creationTimestamp"];
  const aheadMs = (timeAt(object, ...path) ?? 0) - cluster.nowMs;
  if (aheadMs <= clockSkewMaxMs) return [];
  const field = { ref, path: path.join("."), value: textAt(object, ...path) };
  const summary = `will not run until ${field.value}, because its ${path[1]} lies in the future`;
  if (aheadMs > hourMs) return [{ ref, reason: "ScheduleMissed", part: "future", summary, field }];
  // The time of a dump can be wrong by as long as its collection took.
  doubt(ref, `${displayName(ref)} has a ${path[1]} that lies in the future`);
  return [];
}

function missedSchedule(context: Context, found: Found): readonly Problem[] {
  const { ref, object } = found;
  const schedule = parseCron(textAt(object, "spec", "schedule"));
  const lastMs = timeAt(object, "status", "lastScheduleTime");
  // A schedule that was edited or resumed counts from then.
  const sinceMs = Math.max(lastMs ?? 0, writtenMs(object) ?? context.cluster.nowMs);
  if (!schedule.ok || context.cluster.nowMs - sinceMs < 2 * longestGapMs(schedule.times) + startGraceMs) return [];
  const running = textAt(listAt(object, "status", "active")[0], "name");
  const isHeld = running !== "" && textAt(object, "spec", "concurrencyPolicy") === "Forbid";
  const warning = warningsOf(context.cluster, found)[0]?.message ?? "";
  return [
    {
      ref,
      reason: "ScheduleMissed",
      summary: "has missed its schedule more than once",
      severity: "failing",
      detail: isHeld ? `job/${running} still runs, and the policy forbids a second one` : warning,
      field: isHeld ? { ref, path: "spec.concurrencyPolicy", value: "Forbid" } : undefined,
      sinceMs,
      causes: isHeld ? [] : rejectersOf(context, found, warning),
    },
  ];
}

/** An upper bound of the time between two runs, in any time zone. */
function longestGapMs(times: CronTimes): number {
  if ("everyMs" in times) return times.everyMs;
  if (times.months.size < 12) return Infinity;
  if (times.days.size < 31) return 62 * dayMs;
  if (times.weekdays.size < 7) return 7 * dayMs;
  if (times.hours.size < 24) return dayMs;
  const minutes = [...times.minutes].sort((a, b) => a - b);
  return (
    minuteMs * Math.max(...minutes.map((minute, index) => (minutes[index + 1] ?? (minutes[0] ?? 0) + 60) - minute))
  );
}
