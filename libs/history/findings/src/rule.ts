// What a rule is, and the helpers with which it states a problem. A rule links its problems to their causes directly;
// `report.ts` turns the resulting graph into findings.
import type { Cluster } from "./cluster/cluster.ts";
import { type Found, type ObjectRef, resourceName } from "./cluster/object-ref.ts";
import { isSuperseded } from "./cluster/series.ts";
import type { Evidence, Facts, Field, Severity, Unknown } from "./finding.ts";
import { causesMax, clockSkewMaxMs, overAfterMs } from "./limits.ts";
import type { Reason } from "./reasons.ts";

/** A finding as a rule states it. `Finding` describes the fields. */
export type Problem = {
  readonly ref: ObjectRef;
  readonly reason: Reason;
  readonly summary: string;
  /** By default it is that of the worst cause, and `failing` for a root. */
  readonly severity?: Severity | undefined;
  /** What tells this problem from others with the same object and reason, such as a key or a container. */
  readonly part?: string;
  readonly detail?: string;
  readonly field?: Field | undefined;
  readonly evidence?: readonly Evidence[];
  readonly facts?: Facts;
  readonly causes?: readonly Problem[];
  readonly isInferred?: boolean;
  readonly similar?: number;
  readonly sinceMs?: number | undefined;
  /** When the object ended for good, if it stands for one run. */
  readonly endedMs?: number | undefined;
  readonly advice?: string | undefined;
  /** The arguments of a kubectl command, without the namespace. By default it describes the object. */
  readonly next?: readonly string[];
};

/** What a rule is given besides its object. */
export type Context = {
  readonly cluster: Cluster;
  /** The problems of another object. They are computed once, and are none for an object that is being examined. */
  readonly examine: (found: Found) => readonly Problem[];
  /** Counts objects as checked for which an equal one was examined. */
  readonly countAlike: (objects: readonly Found[]) => void;
  /** Records that a rule cannot judge something. */
  readonly doubt: (ref: ObjectRef, text: string, reason?: Unknown["reason"]) => void;
};

/** A rule returns nothing for an object whose needs are met. */
export type Rule = (context: Context, found: Found) => readonly Problem[];

/** Reports an object that is needed and is known not to exist. */
export function ifMissing({ cluster }: Context, ref: ObjectRef, parts: Partial<Problem> = {}): readonly Problem[] {
  if (!cluster.isMissing(ref)) return [];
  return [{ ref, reason: "NotFound", summary: "does not exist", next: ["get", resourceName(ref)], ...parts }];
}

/** The problems of an object, or none if it does not exist or was not read. */
export function problemsAt({ cluster, examine }: Context, ref: ObjectRef): readonly Problem[] {
  const found = cluster.get(ref);
  return found === undefined ? [] : examine(found);
}

/** The worst few problems of some objects. It stops examining them once it has enough that are failing. */
export function problemsOf({ examine }: Context, objects: Iterable<Found>): readonly Problem[] {
  const problems: Problem[] = [];
  let failing = 0;
  for (const found of objects) {
    if (failing >= causesMax) break;
    const own = examine(found);
    problems.push(...own);
    failing += own.filter((problem) => severityOf(problem) === "failing").length;
  }
  return weightiest(problems);
}

/** As many problems as one finding may have for its causes. A milder one never takes the place of a worse one. */
export function weightiest(problems: readonly Problem[]): readonly Problem[] {
  if (problems.length <= causesMax) return problems;
  const rank = (problem: Problem): number => severities.indexOf(severityOf(problem));
  return problems.toSorted((a, b) => rank(a) - rank(b)).slice(0, causesMax);
}

/** Whether a problem is that of a run which a later one has superseded, or which is no part of a series and ended long ago. */
export function isOver({ cluster }: Context, { ref, reason, endedMs }: Problem): boolean {
  const run = reason === "ConditionUnmet" || reason === "JobFailed" ? cluster.peek(ref) : undefined;
  return (run && isSuperseded(cluster, run)) ?? (endedMs !== undefined && cluster.nowMs - endedMs > overAfterMs);
}

/** How much a problem matters, before what follows from it is taken into account. */
export function severityOf({ severity, causes = [] }: Problem): Severity {
  return severity ?? (causes.length === 0 ? "failing" : worstOf(causes.map(severityOf)));
}

/** The severities, the worst first. */
export const severities: readonly Severity[] = ["failing", "latent", "progressing", "intended", "over"];

/** The worst of some severities. */
export function worstOf(some: readonly Severity[]): Severity {
  return severities.find((severity) => some.includes(severity)) ?? "intended";
}

/** The problems and all that they follow from, each once. */
export function withCauses(problems: readonly Problem[]): ReadonlySet<Problem> {
  const all = new Set(problems);
  for (const { causes = [] } of all) for (const cause of causes) all.add(cause);
  return all;
}

/** Whether something began less than `graceMs` ago. Without a time, or with one far in the future, it counts as old. */
export function isYoung({ cluster }: Context, sinceMs: number | undefined, graceMs: number): boolean {
  return sinceMs !== undefined && cluster.nowMs - sinceMs < graceMs && sinceMs - cluster.nowMs < clockSkewMaxMs;
}
