// Judges what the clients of an application saw around one fault. Pure.
import { type Attempt, attemptLimitMs } from "../traffic/application/probe.ts";

/**
 * A path counts as recovered after this many successes in a row. If one of five endpoints were still lost and in use, a
 * path would get that far once in 7,500 times.
 */
export const successesMin = 40;

/** A probe's attempts, in the order in which they ended. */
export type ProbeRecord = {
  /** The way to the application that it takes, as the report names it. Several probes may share one. */
  readonly path: string;
  /** The node whose pod the fault takes from this probe; undefined if its answers name no node. */
  readonly loses: string | undefined;
  readonly attempts: readonly Attempt[];
};

export type PathOutcome = {
  readonly path: string;
  /** From the fault to the start of the last failed attempt; 0 if none failed after the fault. */
  readonly lastFailureMs: number;
  readonly lastError: string | undefined;
  /** Every probe of the path has had `successesMin` successes since its last failure. */
  readonly hasRecovered: boolean;
};

/**
 * Whether a fault would hit this probe, so that its result means something: it works, and since its last failure the pod
 * that it is to lose has answered.
 */
export function isExposed({ loses, attempts }: ProbeRecord): boolean {
  const recent = attempts.slice(attempts.findLastIndex(isFailure) + 1);
  return recent.length >= 10 && (loses === undefined || recent.some(({ node }) => node === loses));
}

/** The outcome of each path, from the attempts that began in the window. */
export function judgePaths(
  records: readonly ProbeRecord[],
  { faultMs, nowMs }: { readonly faultMs: number; readonly nowMs: number },
): readonly PathOutcome[] {
  // A success is known at once and a failure only later, so the newest attempts would all look good.
  const settledMs = nowMs - attemptLimitMs * 1.2;
  return [...Map.groupBy(records, ({ path }) => path)].map(([path, probes]) => {
    const lastFailures = probes.map(({ attempts }) => lastFailureOf(attempts, faultMs));
    const hasRecovered = probes.every(({ attempts }, i) => {
      const sinceMs = lastFailures[i]?.startedMs ?? faultMs;
      return attempts.filter(({ startedMs }) => startedMs > sinceMs && startedMs <= settledMs).length >= successesMin;
    });
    const last = lastFailureOf(
      lastFailures.filter((attempt) => attempt !== undefined),
      faultMs,
    );
    return { path, lastFailureMs: (last?.startedMs ?? faultMs) - faultMs, lastError: last?.error, hasRecovered };
  });
}

function lastFailureOf(attempts: readonly Attempt[], faultMs: number): Attempt | undefined {
  return attempts
    .filter((attempt) => isFailure(attempt) && attempt.startedMs >= faultMs)
    .toSorted((a, b) => a.startedMs - b.startedMs)
    .at(-1);
}

function isFailure({ node }: Attempt): boolean {
  return node === undefined;
}
