// The findings of one simulation, and of several together.
import { resources } from "@keelson/api";
import { idOf, refOf } from "../names.ts";
import type { Finding, Findings, Outage, PodChange } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { blockages } from "./blockages.ts";
import { caveats } from "./caveats.ts";
import { objectChanges, rejections } from "./objects.ts";
import { pendingPods, podChange, wasChanging } from "./pods.ts";
import { volumeLosses } from "./volumes.ts";
import type { Workload } from "./workloads.ts";

/** Returns what happened in one simulation, before it is graded. */
export function findingsOf(simulation: Simulation, workloads: readonly Workload[]): Findings {
  const objects = objectChanges(simulation);
  const steady = simulation.before.isAtRest ? workloads : workloads.filter((workload) => !wasChanging(workload));
  const pods = steady.flatMap((workload) => podChange(workload) ?? []);
  const pending = steady.flatMap((workload) => pendingPods(simulation, workload) ?? []);
  const touched = [...objects.filter(({ isDirect }) => isDirect), ...pods].map(({ object }) => object);
  const outages = simulation.gaps.map(({ service, longestMs }): Outage => ({
    object: refOf(resources.services, service),
    isPermanent: longestMs === undefined,
    ...(longestMs !== undefined && { seconds: Math.ceil(longestMs / 1000) }),
    runs: 1,
  }));
  return {
    rejected: rejections(simulation),
    objects,
    pods,
    pending,
    blocked: blockages(simulation, workloads, new Set(touched.map(idOf))),
    outages,
    volumes: volumeLosses(simulation),
    notSimulated: caveats({ simulation, workloads, touched, hasPending: pending.length > 0 }),
  };
}

/** Everything that any of them found. A finding that varies is given once for each variant. */
export function combined(all: readonly Findings[]): Findings {
  const counts = ({ created, restarted, deleted, readyAfter }: PodChange): string =>
    [created, restarted, deleted, readyAfter].join();
  const notSimulated = all.flatMap((one) => one.notSimulated);
  const merge = <One extends Finding>(
    of: (findings: Findings) => readonly One[],
    variantOf: (one: One) => unknown,
  ): One[] => {
    const keyed = all.flatMap((findings) => [
      ...new Map(of(findings).map((one) => [`${idOf(one.object)} ${String(variantOf(one))}`, one])),
    ]);
    return [...Map.groupBy(keyed, ([key]) => key)]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([, same]) => same.slice(0, 1).map(([, first]) => ({ ...first, runs: same.length })));
  };
  return {
    rejected: merge(
      (one) => one.rejected,
      () => "",
    ),
    objects: merge(
      (one) => one.objects,
      ({ action }) => action,
    ),
    pods: merge((one) => one.pods, counts),
    pending: merge(
      (one) => one.pending,
      ({ pods }) => pods,
    ),
    blocked: merge(
      (one) => one.blocked,
      ({ by }) => by,
    ),
    outages: merge(
      (one) => one.outages,
      ({ isPermanent }) => isPermanent,
    ),
    volumes: merge(
      (one) => one.volumes,
      ({ fate }) => fate,
    ),
    notSimulated: [...new Map(notSimulated.map((caveat) => [caveat.message, caveat])).values()],
  };
}
