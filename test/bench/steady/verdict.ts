// Whether a control plane holds a load. The limits on latency are upstream's SLOs.
import { median } from "../median.ts";
import type { Figures } from "../upstream/compare.ts";

/** The names of the figures that are judged. */
export const judged = {
  write: "p99 ms, the slowest kind of write",
  startup: "p99 ms from due, a pod's startup",
  growth: "backlog of pods, last third minus first",
  unstarted: "pods that did not start",
  lostNodes: "nodes that did not stay Ready",
  renewals: "renewals of Leases, % of those due",
} as const;

/** Returns a phrase for each limit that the median of the turns misses. A figure that is missing misses its limit. */
export function missedLimits(turns: readonly Figures[], { rate }: { readonly rate: number }): readonly string[] {
  const limits: readonly (readonly [name: string, isWithin: (figure: number) => boolean])[] = [
    [judged.write, (ms) => ms <= 1_000],
    [judged.startup, (ms) => ms <= 5_000],
    // A level backlog grows by no more than the pods of one second.
    [judged.growth, (pods) => pods <= rate],
    [judged.unstarted, (pods) => pods === 0],
    [judged.lostNodes, (nodes) => nodes === 0],
    // A node renews only after its last renewal was answered, so a slow server would get less load.
    [judged.renewals, (percent) => percent >= 90],
  ];
  return limits.flatMap(([name, isWithin]) => {
    const figure = median(turns.map((figures) => figures[name])) ?? Number.NaN;
    return isWithin(figure) ? [] : [`${name}: ${figure.toFixed(0)}`];
  });
}

/** `samples` are evenly spaced. Medians leave out the spike that follows a leader's death. */
export function growthOf(samples: readonly number[]): number {
  const third = Math.ceil(samples.length / 3);
  return (median(samples.slice(-third)) ?? Number.NaN) - (median(samples.slice(0, third)) ?? Number.NaN);
}
