// Merges the log that a control plane has kept by itself, while the store could not be written, into the shared one. That is how
// a time without a quorum is filled in afterwards. Merging the same log again changes nothing.
import { simultaneousMs } from "./limits.ts";
import { type Delivery, type LoggedProblem, problemKey, type ProblemLog } from "./problem.ts";
import { pruned, unionOf } from "./track.ts";

/** `observer` is the machine that has kept `own`. */
export function mergeLogs(
  shared: ProblemLog,
  own: ProblemLog,
  { observer, nowMs }: { readonly observer: string; readonly nowMs: number },
): ProblemLog {
  const problems = [...shared.problems];
  for (const problem of own.problems) {
    const known = problems.findIndex(({ id }) => id === problem.id);
    const isMistaken = known < 0 && (problem.isMistaken === true || wasCutOff(problem, shared, observer));
    const index = known >= 0 || isMistaken ? known : problems.findIndex((other) => isSameOccurrence(other, problem));
    const other = problems[index];
    if (other !== undefined) problems[index] = combined(other, problem);
    else if (isMistaken && problem.delivery !== undefined) problems.push({ ...problem, isMistaken });
    // A machine that was off for long still has problems that the others have ended and dropped since.
    else if (!isMistaken && (problem.startMs >= shared.sinceMs || own.sinceMs >= shared.sinceMs))
      problems.push(problem);
  }
  return pruned({ sinceMs: shared.sinceMs, problems }, nowMs);
}

/** If the others have logged the observer's absence for that time, they had a quorum. */
function wasCutOff(problem: LoggedProblem, shared: ProblemLog, observer: string): boolean {
  if (problem.check !== "Quorum") return false;
  return shared.problems.some(
    (other) =>
      (other.check === "MachineDown" || other.check === "MemberDown") &&
      other.object === observer &&
      other.startMs <= problem.startMs + simultaneousMs &&
      overlap(other, problem),
  );
}

function isSameOccurrence(a: LoggedProblem, b: LoggedProblem): boolean {
  return a.isMistaken !== true && problemKey(a) === problemKey(b) && overlap(a, b);
}

function overlap(a: LoggedProblem, b: LoggedProblem): boolean {
  return a.startMs <= (b.endMs ?? Infinity) && b.startMs <= (a.endMs ?? Infinity);
}

function combined(shared: LoggedProblem, own: LoggedProblem): LoggedProblem {
  const base = shared.endMs === undefined && own.endMs !== undefined ? own : shared;
  const delivery = laterDelivery(shared.delivery, own.delivery);
  return {
    ...base,
    id: shared.id,
    startMs: Math.min(shared.startMs, own.startMs),
    machines: unionOf(shared, own),
    ...(delivery !== undefined && { delivery }),
  };
}

/** A machine that was cut off may have announced a problem after the others had sent its end. That end is then sent again. */
function laterDelivery(a: Delivery | undefined, b: Delivery | undefined): Delivery | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return a.atMs >= b.atMs ? a : b;
}
