// Groups the problems of the log into incidents, so that one cause is one incident: a lost machine, the quorum's lost margin and
// the processes that come up late after its boot.
import { listed } from "../text.ts";
import { aftermathMs, simultaneousMs } from "./limits.ts";
import { type ClusterProblem, isOpen, type ProblemLog, type ProblemSeverity, publicProblem } from "./problem.ts";
import { unionOf } from "./track.ts";

/** The problems that have one cause. */
export type Incident = {
  /** That of its first problem. */
  readonly id: string;
  /** What failed, as a sentence without a full stop. */
  readonly title: string;
  readonly severity: ProblemSeverity;
  /** In Unix milliseconds. */
  readonly startMs: number;
  /** Absent while one of its problems lasts. */
  readonly endMs?: number;
  readonly machines: readonly string[];
  /** In the order of their starts. */
  readonly problems: readonly ClusterProblem[];
};

/** The incidents, newest first. All that ended after `sinceMs` are among them. */
export type IncidentLog = { readonly sinceMs: number; readonly incidents: readonly Incident[] };

/** These can be the cause of others. The title comes from the first of them that an incident has. */
const failures = [
  "Quorum",
  "MachineDown",
  "DiskFailing",
  "StoreRepair",
  "MemberDown",
  "NodeUnreachable",
  "NodeNotReady",
];
/** These follow from any failure that is under way, wherever it is. */
const effects: ReadonlySet<string> = new Set(["QuorumAtRisk", "ApiServers", "StandbyLag", "Standby"]);

/** The incidents of a log. */
export function incidentsOf({ sinceMs, problems }: ProblemLog): IncidentLog {
  const real = problems.filter(({ isMistaken }) => isMistaken !== true).map(publicProblem);
  const groups: ClusterProblem[][] = [];
  // Failures come first, since an effect can be dated a moment before its cause.
  for (const problem of [...real.filter(isFailure), ...real.filter((one) => !isFailure(one))]) {
    const group =
      groups.findLast((one) => sharesMachine(one, problem)) ?? groups.findLast((one) => coincides(one, problem));
    if (group === undefined) groups.push([problem]);
    else group.push(problem);
  }
  return { sinceMs, incidents: groups.map(incidentOf).toSorted((a, b) => b.startMs - a.startMs) };
}

function isFailure({ check }: ClusterProblem): boolean {
  return failures.includes(check);
}

/** A machine that fails again after it was back has a new incident. What only lingers after a failure has not. */
function sharesMachine(group: readonly ClusterProblem[], problem: ClusterProblem): boolean {
  const isNewFailure = ["Quorum", "MachineDown", "MemberDown", "NodeUnreachable"].includes(problem.check);
  const related = group.filter(({ machines }) => machines.some((name) => problem.machines.includes(name)));
  return related.some(
    (other) =>
      (isFailure(other) || areSimultaneous(other, problem)) &&
      beginsDuring(other, problem, isNewFailure ? simultaneousMs : aftermathMs),
  );
}

function coincides(group: readonly ClusterProblem[], problem: ClusterProblem): boolean {
  return group.some((other) => {
    if (areSimultaneous(other, problem) && other.check === problem.check) return true;
    // A machine that reaches only one other cannot tell which of their clocks is wrong.
    if (other.check === "Clock" && problem.check === "Clock") return beginsDuring(other, problem, 0);
    if (!isFailure(other)) return false;
    if (other.check === "Quorum") return beginsDuring(other, problem, simultaneousMs);
    if (isFailure(problem)) return areSimultaneous(other, problem);
    return effects.has(problem.check) && beginsDuring(other, problem, simultaneousMs);
  });
}

function areSimultaneous(a: ClusterProblem, b: ClusterProblem): boolean {
  return Math.abs(a.startMs - b.startMs) <= simultaneousMs;
}

function beginsDuring(cause: ClusterProblem, { startMs }: ClusterProblem, lateMs: number): boolean {
  return startMs >= cause.startMs - simultaneousMs && startMs <= (cause.endMs ?? Infinity) + lateMs;
}

function incidentOf(group: readonly ClusterProblem[]): Incident {
  const problems = group.toSorted((a, b) => a.startMs - b.startMs);
  // The quorum's margin stays lost through a second failure, which is an incident of its own and must not prolong this one.
  const failed = unionOf(...problems.filter(isFailure));
  const own = problems.filter(
    ({ check, machines }) =>
      check !== "QuorumAtRisk" || failed.length === 0 || machines.every((name) => failed.includes(name)),
  );
  return {
    id: problems[0]?.id ?? "",
    title: titleOf(problems),
    severity: problems.some(({ severity }) => severity === "critical") ? "critical" : "warning",
    startMs: Math.min(...problems.map(({ startMs }) => startMs)),
    ...(!own.some(isOpen) && { endMs: Math.max(...own.map(({ endMs = 0 }) => endMs)) }),
    machines: unionOf(...own),
    problems,
  };
}

function titleOf(problems: readonly ClusterProblem[]): string {
  const check = failures.find((one) => problems.some((problem) => problem.check === one)) ?? problems[0]?.check;
  const [first, ...alike] = problems.filter((problem) => problem.check === check);
  const others = alike.map(({ object }) => object).filter((object) => object !== first?.object);
  return `${first?.message ?? ""}${others.length === 0 ? "" : `; also ${listed(others)}`}`;
}
