// The options and the result of one scenario run.
import type { ChartCall } from "@keelson/operator-chaos";
import type { ApplicationClusterOptions } from "./cluster/application-cluster.ts";
import type { Mark, Recovery, Scenario, Violation } from "./contract.ts";

export type RunOptions = {
  readonly seed: number;
  readonly seconds: number;
  /** Run this many rounds of the fault instead of a fixed time. */
  readonly faults?: number | undefined;
  readonly portBase: number;
  /** How the machines of a scenario with an application are set up. */
  readonly application?: Omit<ApplicationClusterOptions, "machines"> | undefined;
  /** One line of progress. */
  readonly say: (line: string) => void;
  /** Receives the function that cleans up an interrupted run. */
  readonly onStart: (stop: () => Promise<void>) => void;
};

export type RunResult = {
  readonly scenario: Scenario;
  readonly startedMs: number;
  readonly endMs: number;
  readonly marks: readonly Mark[];
  readonly recoveries: readonly Recovery[];
  /** Longest time without an acknowledged write, where the scenario measures something else but promises this too. */
  readonly writesGapMs?: number | undefined;
  /** The checkers that ran, whether or not they found a violation. */
  readonly checkers: readonly string[];
  readonly violations: readonly Violation[];
  readonly calls: readonly ChartCall[];
  readonly counts: Readonly<Record<string, number>>;
};

export type Times = { readonly median: number; readonly worst: number; readonly count: number };

export function timesOf(recoveries: readonly Recovery[]): Times | undefined {
  const sorted = recoveries.map(({ ms }) => ms).toSorted((a, b) => a - b);
  const worst = sorted.at(-1);
  if (worst === undefined) return undefined;
  return { median: sorted[Math.floor((sorted.length - 1) / 2)] ?? worst, worst, count: sorted.length };
}

/** The recovery objectives that a run missed, as sentences. */
export function missedObjectives(result: RunResult): string[] {
  const { objectiveMs } = result.scenario;
  const times = timesOf(result.recoveries);
  const missed: string[] = [];
  const { writesGapMs } = result;
  const allowedMs = result.scenario.starts === "cluster" ? result.scenario.writesUnharmedMs : undefined;
  if (allowedMs !== undefined && writesGapMs !== undefined && writesGapMs > allowedMs) {
    missed.push(`no API write for ${Math.round(writesGapMs)} ms, allowed ${allowedMs} ms`);
  }
  if (objectiveMs === undefined) return missed;
  if (times === undefined) return [...missed, "nothing was measured"];
  for (const [limitMs, recoveries] of Map.groupBy(result.recoveries, (one) => one.objectiveMs ?? objectiveMs)) {
    const worst = timesOf(recoveries)?.worst ?? 0;
    if (worst > limitMs) missed.push(`worst ${Math.round(worst)} ms, objective ${limitMs} ms`);
  }
  return [...missed, ...missedMedian(result)];
}

/** The part of `missedObjectives` that is about the median. */
export function missedMedian({ scenario: { medianObjectiveMs }, recoveries }: RunResult): string[] {
  const median = timesOf(recoveries)?.median;
  if (medianObjectiveMs === undefined || median === undefined || median <= medianObjectiveMs) return [];
  return [`median ${Math.round(median)} ms, objective ${medianObjectiveMs} ms`];
}
