// Turns a series of observations into the log. A condition becomes a problem once it has lasted for its hold, and is dated back
// to its beginning. A problem ends only when observations that could have found it have not.
import { listed, presentable } from "../text.ts";
import {
  clearMs,
  endedProblemsKeptMs,
  endedProblemsMax,
  openProblemsMax,
  problemsPerCheckMax,
  remedyLinesMax,
} from "./limits.ts";
import {
  type Condition,
  isOpen,
  type LoggedProblem,
  type Observation,
  problemKey,
  type ProblemLog,
  severityOfCheck,
} from "./problem.ts";

/** Durations are measured on the monotonic clock, so that a step of the wall clock raises no alarm. */
export type Moment = { readonly wallMs: number; readonly monoMs: number };

/** Since when each condition has been present, and each open problem absent, by `problemKey`. They are never stored. */
export type Timers = {
  readonly present: ReadonlyMap<string, { readonly seenMs: number; readonly beganMs: number }>;
  readonly absent: ReadonlyMap<string, number>;
};

/** The state before the first observation. */
export const noTimers: Timers = { present: new Map(), absent: new Map() };

/** The result of one observation. `log` is the given object if nothing has changed. */
export type Tracked = { readonly log: ProblemLog; readonly timers: Timers; readonly suspected: readonly string[] };

/** The object of the problem that stands for those beyond the limit of their check. */
const othersObject = "others";

/** Applies one observation. */
export function track(before: Pick<Tracked, "log" | "timers">, observation: Observation, now: Moment): Tracked {
  const open = new Map(before.log.problems.filter(isOpen).map((problem) => [problemKey(problem), problem]));
  const conditions = bounded(observation.conditions, open);
  const wallOf = (monoMs: number): number => Math.round(now.wallMs - (now.monoMs - monoMs));
  const present = new Map<string, { seenMs: number; beganMs: number }>();
  const absent = new Map<string, number>();
  const suspected: string[] = [];
  const started: LoggedProblem[] = [];
  for (const [key, condition] of conditions) {
    const since = before.timers.present.get(key) ?? {
      seenMs: now.monoMs,
      beganMs: now.monoMs - (condition.lastedMs ?? 0),
    };
    present.set(key, since);
    if (open.has(key)) continue;
    if (now.monoMs - since.seenMs < condition.holdMs) suspected.push(condition.message);
    else started.push(startProblem(condition, wallOf(since.beganMs), before.log));
  }
  const continued = before.log.problems.map((problem) => {
    if (!isOpen(problem)) return problem;
    const key = problemKey(problem);
    const condition = conditions.get(key);
    if (condition !== undefined) return updateProblem(problem, condition);
    if (observation.isUnseen(problem)) return problem;
    const sinceMs = before.timers.absent.get(key) ?? now.monoMs;
    absent.set(key, sinceMs);
    return now.monoMs - sinceMs >= clearMs ? endProblem(problem, wallOf(sinceMs)) : problem;
  });
  const hasChanged = started.length > 0 || continued.some((problem, i) => problem !== before.log.problems[i]);
  const log = hasChanged ? pruned({ ...before.log, problems: [...continued, ...started] }, now.wallMs) : before.log;
  return { log, timers: { present, absent }, suspected };
}

/** Ends a lost quorum at once. Returns the given log if it has none. */
export function withQuorumBack(log: ProblemLog, nowMs: number): ProblemLog {
  const lost = log.problems.find((problem) => problem.check === "Quorum" && isOpen(problem));
  if (lost === undefined) return log;
  return { ...log, problems: log.problems.map((problem) => (problem === lost ? endProblem(lost, nowMs) : problem)) };
}

/** One condition for each key, within the limits. Those that are problems already keep their places. */
function bounded(all: readonly Condition[], open: ReadonlyMap<string, unknown>): ReadonlyMap<string, Condition> {
  const distinct = [...Map.groupBy(all, problemKey).values()].flatMap(([first, ...alike]) =>
    first === undefined ? [] : { ...first, machines: unionOf(first, ...alike) },
  );
  const rank = (condition: Condition): number =>
    open.has(problemKey(condition)) ? 0 : severityOfCheck(condition.check) === "critical" ? 1 : 2;
  const sorted = distinct.toSorted((a, b) => rank(a) - rank(b));
  const folded = [...Map.groupBy(sorted, ({ check }) => check).values()].flatMap((ofCheck) => {
    const [first, ...others] = ofCheck.slice(problemsPerCheckMax);
    if (first === undefined) return ofCheck;
    const message = `further problems of this kind: ${listed([first, ...others].map(({ object }) => object))}`;
    const rest = { ...first, object: othersObject, message, remedy: "keelson status --all shows them.", machines: [] };
    return [...ofCheck.slice(0, problemsPerCheckMax), rest];
  });
  // What the machines report must not crowd out a new critical problem.
  const isWarning = ({ check }: Condition): number => Number(severityOfCheck(check) === "warning");
  const kept = folded.toSorted((a, b) => isWarning(a) - isWarning(b)).slice(0, openProblemsMax);
  return new Map(kept.map((condition) => [problemKey(condition), printable(condition)]));
}

function printable(condition: Condition): Condition {
  const lines = condition.remedy.split("\n").slice(0, remedyLinesMax);
  const remedy = lines.map((line) => (line.startsWith(" ") ? "    " : "") + presentable(line)).join("\n");
  return { ...condition, message: presentable(condition.message), remedy };
}

function startProblem(condition: Condition, beganMs: number, log: ProblemLog): LoggedProblem {
  const { check, object, message, remedy, machines } = condition;
  const key = problemKey(condition);
  // Two occurrences never overlap, or a merge would take them for one.
  const endedMs = log.problems.findLast((earlier) => problemKey(earlier) === key)?.endMs ?? -Infinity;
  const startMs = Math.max(beganMs, endedMs + 1);
  return {
    id: `${key}/${startMs}`,
    check,
    object,
    severity: severityOfCheck(check),
    message,
    remedy,
    machines,
    startMs,
  };
}

function updateProblem(problem: LoggedProblem, condition: Condition): LoggedProblem {
  const { message, remedy } = condition;
  const machines = unionOf(problem, condition);
  if (message === problem.message && remedy === problem.remedy && machines.length === problem.machines.length)
    return problem;
  return { ...problem, message, remedy, machines, firstMessage: problem.firstMessage ?? problem.message };
}

function endProblem({ firstMessage, ...problem }: LoggedProblem, endMs: number): LoggedProblem {
  return { ...problem, message: firstMessage ?? problem.message, remedy: "", endMs: Math.max(endMs, problem.startMs) };
}

/** The machines of several problems, in order. */
export function unionOf(...some: readonly Pick<Condition, "machines">[]): readonly string[] {
  return [...new Set(some.flatMap(({ machines }) => machines))].toSorted();
}

/** Sorts the log, and drops the ended problems beyond its limits. */
export function pruned({ sinceMs, problems }: ProblemLog, nowMs: number): ProblemLog {
  const ends = problems.flatMap(({ endMs }) => endMs ?? []).toSorted((a, b) => b - a);
  const dropped = ends.find((endMs, i) => i >= endedProblemsMax || nowMs - endMs > endedProblemsKeptMs);
  return {
    sinceMs: Math.max(sinceMs, dropped ?? sinceMs),
    problems: problems
      .filter(({ endMs = Infinity }) => endMs > (dropped ?? -Infinity))
      .toSorted((a, b) => a.startMs - b.startMs),
  };
}
