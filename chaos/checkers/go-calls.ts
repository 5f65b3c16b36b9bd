// Judges what etcd's Go client saw while one member was sick. Calls count from 3 s into the sickness, except those of
// the client that knows only the sick member, which must always be served.
import { percentile } from "../../test/harness/percentile.ts";
import type { Violation } from "../contract.ts";
import type { GoCall } from "../traffic/go-client.ts";

/** The calls in this time before the sickness give the healthy latency. */
export const healthyMs = 4_000;
export const graceMs = 3_000;
const watchLagMaxMs = 1_000;
/** The p99 may be this multiple of the healthy one, or the minimum. */
const p99Limit = { factor: 3, minMs: 100 } as const;

export type GoVerdict = {
  readonly violations: readonly Violation[];
  readonly healthyP99Ms: number;
  readonly p99Ms: number;
  readonly p99LimitMs: number;
  readonly watchLagMs: number;
};

export function checkGoCalls(
  calls: readonly GoCall[],
  sick: { readonly fromMs: number; readonly toMs: number },
): GoVerdict {
  const balanced = calls.filter(({ kind }) => kind !== "sole");
  const counted = balanced.filter(({ beganMs }) => beganMs >= sick.fromMs + graceMs && beganMs < sick.toMs);
  const healthyP99Ms = p99(
    balanced.filter(({ endedMs }) => endedMs >= sick.fromMs - healthyMs && endedMs < sick.fromMs),
  );
  const watchLagMs = counted
    .filter(({ kind, error }) => kind !== "get" && error === undefined)
    .reduce((worst, { endedMs, watchedMs }) => Math.max(worst, watchedMs === 0 ? Infinity : watchedMs - endedMs), 0);
  const sole = calls.filter(({ kind }) => kind === "sole");
  const problems = [
    ...failures(counted, "that knows all members"),
    ...failures(sole, "that knows only the sick member"),
    ...(watchLagMs < watchLagMaxMs ? [] : [`a watch was ${Math.round(watchLagMs)} ms behind`]),
  ];
  return {
    violations: problems.map((text) => ({ checker: "Go client", text })),
    healthyP99Ms,
    p99Ms: p99(counted),
    p99LimitMs: Math.max(p99Limit.minMs, p99Limit.factor * healthyP99Ms),
    watchLagMs,
  };
}

function failures(calls: readonly GoCall[], client: string): string[] {
  if (calls.length === 0) return [`the client ${client} made no calls`];
  const failed = calls.filter(({ error }) => error !== undefined);
  return failed.length === 0 ? [] : [`${failed.length} calls of the client ${client} failed: ${failed[0]?.error}`];
}

function p99(calls: readonly GoCall[]): number {
  const latencies = calls.map(({ beganMs, endedMs }) => endedMs - beganMs);
  return latencies.length === 0 ? 0 : percentile(latencies, 99);
}
