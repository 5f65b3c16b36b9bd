// The cluster's own problems: whatever is down among its machines, members and processes, and whatever leaves it no margin.
// A condition is what one look finds. It becomes a problem when it lasts, and stays in the log after its end.

/** `critical`: something is down, or the next failure stops the cluster. `warning`: it can wait for the morning. */
export type ProblemSeverity = "critical" | "warning";

/** Something that is wrong at the moment of one observation. The check and the object are its identity. */
export type Condition = {
  /** Such as `MachineDown`. docs/cluster/monitoring.md lists them. */
  readonly check: string;
  /** A machine, a member or a process. Empty if it concerns the whole cluster. */
  readonly object: string;
  /** It stands alone, and has no counters or times, since each change of it is a write. */
  readonly message: string;
  /** Further lines are commands to paste. */
  readonly remedy: string;
  /** The machines that are involved. Problems that share one can be one incident. */
  readonly machines: readonly string[];
  /** How long it must be observed before it counts. */
  readonly holdMs: number;
  /** For how long it had been so when it was observed, as far as that is known. */
  readonly lastedMs?: number | undefined;
};

/** One look at the cluster. */
export type Observation = {
  readonly conditions: readonly Condition[];
  /** Whether this look could not have found the problem, so that its absence proves nothing. */
  readonly isUnseen: (problem: ClusterProblem) => boolean;
  /** What could not be looked at, as sentences without a full stop. */
  readonly unknown: readonly string[];
};

/** A condition that has lasted. Its texts are safe for a terminal, but not escaped for HTML or Markdown. */
export type ClusterProblem = Pick<Condition, "check" | "object" | "message" | "remedy" | "machines"> & {
  /** It differs between two occurrences of the same problem. */
  readonly id: string;
  readonly severity: ProblemSeverity;
  /** In Unix milliseconds. */
  readonly startMs: number;
  /** Absent while it lasts. */
  readonly endMs?: number;
};

/** What a receiver was last told of a problem. */
export type Delivery = { readonly receiver: string; readonly status: "firing" | "resolved"; readonly atMs: number };

/** A problem as the log keeps it. */
export type LoggedProblem = ClusterProblem & {
  /** The message at its start, if that has changed since. It says best what happened, so it returns at the end. */
  readonly firstMessage?: string;
  readonly delivery?: Delivery;
  /** A lost quorum that was only a machine cut off from it. It is kept so that its end is sent. */
  readonly isMistaken?: true;
};

/** The present and past problems, in the order of their starts. */
export type ProblemLog = {
  /** The log has every problem that ended after this time. */
  readonly sinceMs: number;
  readonly problems: readonly LoggedProblem[];
};

/** The present, as `keelson status`, `keelson why`, the dashboard and the metrics read it. */
export type ProblemList = {
  /** The critical ones first. */
  readonly problems: readonly ClusterProblem[];
  /** The messages of conditions that have not lasted long enough to count. */
  readonly suspected: readonly string[];
  /** An empty list of problems is an all-clear only if this is empty too. */
  readonly unknown: readonly string[];
};

const criticalChecks: ReadonlySet<string> = new Set([
  "Quorum",
  "QuorumAtRisk",
  "MachineDown",
  "MemberDown",
  "NodeNotReady",
  "NodeUnreachable",
  "NodeFenced",
  "ApiServers",
  "StoreAlarm",
  "DiskFailing",
  "CrashLoop",
]);

/** The severity belongs to the check, because a receiver would take a changed one for another alert. */
export function severityOfCheck(check: string): ProblemSeverity {
  return criticalChecks.has(check) ? "critical" : "warning";
}

/** The same for every occurrence of a problem. */
export function problemKey({ check, object }: Pick<Condition, "check" | "object">): string {
  return `${check}/${object}`;
}

/** Whether it has not been seen to be over. */
export function isOpen({ endMs }: Pick<ClusterProblem, "endMs">): boolean {
  return endMs === undefined;
}

/** A problem without the log's bookkeeping. */
export function publicProblem(logged: LoggedProblem): ClusterProblem {
  const { firstMessage: _first, delivery: _delivery, isMistaken: _mistaken, ...problem } = logged;
  return problem;
}

/** The problems that last, the critical ones first, and otherwise the oldest. */
export function openProblems({ problems }: ProblemLog): readonly ClusterProblem[] {
  const rank = ({ severity }: ClusterProblem): number => Number(severity !== "critical");
  return problems
    .filter(isOpen)
    .map(publicProblem)
    .toSorted((a, b) => rank(a) - rank(b));
}
