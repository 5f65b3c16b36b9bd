// The verdict of a run, and what verdicts add up to. Only a run that injected its fault, violated no invariant and met every
// objective passes. One that proves neither success nor failure is inconclusive.
import { AppError } from "@keelson/base";
import { missedMedian, missedObjectives, type RunResult } from "./result.ts";
import { type Starvation, starved } from "./starvation.ts";

/** README.md explains each of them. */
export type Verdict = "passed" | "violation" | "missed" | "broken" | "starved" | "undersampled" | "skipped";
export type Outcome = "pass" | "fail" | "inconclusive";

export const outcomes: Readonly<Record<Verdict, Outcome>> = {
  passed: "pass",
  violation: "fail",
  missed: "fail",
  broken: "fail",
  starved: "inconclusive",
  undersampled: "inconclusive",
  skipped: "inconclusive",
};

export const exitCodes: Readonly<Record<Outcome, number>> = { pass: 0, fail: 1, inconclusive: 2 };

/** The median of fewer recoveries than this cannot fail a run. */
export const medianOfMin = 5;

/** Why the missed objective of a finished run is no failure. */
export const inconclusiveReasons: Readonly<Partial<Record<Verdict, string>>> = {
  starved: "the machine was overloaded, so the times prove nothing; run it again on an idle one",
  undersampled: `a median needs ${medianOfMin} recoveries; run it again with --faults ${medianOfMin}`,
};

export function judge(result: RunResult | undefined, problem: Error | undefined, starvation: Starvation): Verdict {
  if (problem instanceof AppError && problem.code === "chaos.tool-missing") return "skipped";
  if (result === undefined) return "broken"; // a busy machine causes delay, but does not prevent recovery
  if (result.violations.length > 0) return "violation";
  const missed = missedObjectives(result);
  if (missed.length === 0) return "passed";
  if (starved(starvation)) return "starved";
  const isOnlyMedian = missed.length === missedMedian(result).length;
  return isOnlyMedian && result.recoveries.length < medianOfMin ? "undersampled" : "missed";
}

/** Several runs pass only if each of them does. */
export function overallOutcome(runs: readonly { readonly verdict: Verdict }[]): Outcome {
  const all = runs.map(({ verdict }) => outcomes[verdict]);
  if (all.includes("fail")) return "fail";
  return all.length === 0 || all.includes("inconclusive") ? "inconclusive" : "pass";
}
