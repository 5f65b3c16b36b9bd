// Follows the traffic: a workload that is ready has a problem if what it calls has one, however far behind it.
import { displayName, type Found } from "../cluster/object-ref.ts";
import { isFinished, isPodHealthy } from "../cluster/pods.ts";
import { podsBehind } from "../cluster/services.ts";
import { addTo, podsOf } from "../cluster/workloads.ts";
import { callDepthMax } from "../limits.ts";
import type { Context, Problem, Rule } from "../rule.ts";
import { brokenCalls, type Call, callsOf } from "./calls.ts";
import { readyLogProblems } from "./ready-logs.ts";

/** A call, and a ready workload that answers it. */
type Hop = { readonly call: Call; readonly callee: Found };

/** What a workload passes on to its callers, and how many calls away the nearest failure is. */
type Trouble = { readonly problems: readonly Problem[]; readonly distance: number };

/** The problems of a ready workload's calls, and of the calls that those lead to. */
export const trafficProblems: Rule = (context, workload) => {
  const troubles = context.cluster.once(trafficProblems, "", () => new Map<Found, Trouble | undefined>());
  settle(context, workload, troubles);
  return combined(ownCallProblems(context, workload), indirectProblems(context, workload, troubles));
};

/**
 * Enters every workload that `start` leads to into `troubles`. Calls form cycles, so trouble spreads backwards from the
 * workloads whose own calls fail, and reaches each caller once.
 */
function settle(context: Context, start: Found, troubles: Map<Found, Trouble | undefined>): void {
  if (troubles.has(start)) return;
  const callers = new Map<Found, Found[]>([[start, []]]);
  for (const caller of callers.keys()) {
    troubles.set(caller, undefined);
    for (const { callee } of hopsOf(context, caller))
      if (callers.has(callee) || !troubles.has(callee)) addTo(callers, callee, caller);
  }
  const distanceOf = (workload: Found): number => {
    if (passedOn(context, workload).length > 0) return 0;
    return 1 + Math.min(...hopsOf(context, workload).map(({ callee }) => troubles.get(callee)?.distance ?? Infinity));
  };
  // Unexplained errors spread last, so that they give way to what is found behind them.
  const isUnexplained = (workload: Found): boolean =>
    passedOn(context, workload).some(({ reason }) => reason === "CallsFail");
  const seeds = [...callers.keys()].filter((workload) => distanceOf(workload) < callDepthMax);
  for (const reached of [new Set(seeds.filter((one) => !isUnexplained(one))), new Set(seeds.filter(isUnexplained))])
    for (const workload of reached) {
      const distance = distanceOf(workload);
      if (distance === callDepthMax)
        context.cluster.reachLimit(
          workload.ref,
          `the calls of ${displayName(workload.ref)} lead to a failure that is ${callDepthMax} calls away`,
        );
      if (distance >= callDepthMax || troubles.get(workload) !== undefined) continue;
      const problems = combined(passedOn(context, workload), indirectProblems(context, workload, troubles));
      troubles.set(workload, { problems, distance });
      for (const caller of callers.get(workload) ?? []) reached.add(caller);
    }
}

/** A call that fails for no visible reason is explained if the callee's own calls fail. */
function combined(own: readonly Problem[], indirect: readonly Problem[]): readonly Problem[] {
  const isExplained = ({ reason, facts }: Problem): boolean =>
    reason === "CallsFail" && indirect.some((one) => one.facts?.host === facts?.host);
  return [...own.filter((problem) => !isExplained(problem)), ...indirect];
}

function hopsOf(context: Context, caller: Found): readonly Hop[] {
  return context.cluster.once(caller, "hops", () =>
    callsOf(context, caller).flatMap((call) =>
      readyWorkloadsBehind(context, context.cluster.get(call.service)).map((callee) => ({ call, callee })),
    ),
  );
}

/** An error that is not about a call, such as a missing permission, need not touch the workload's callers. */
function passedOn(context: Context, workload: Found): readonly Problem[] {
  return ownCallProblems(context, workload).filter(({ reason }) => reason !== "LogsErrors");
}

/** The problem of a Service whose pods are ready and cannot do their work. */
export const backendProblems: Rule = (context, service) =>
  context.cluster.once(service, "backend problems", () => {
    const causes = readyWorkloadsBehind(context, service)
      .flatMap((workload) => trafficProblems(context, workload))
      .filter(({ reason }) => reason !== "LogsErrors");
    const summary = "has ready pods whose own calls fail";
    return causes.length === 0
      ? []
      : [{ ref: service.ref, reason: "DependencyStuck", summary, isInferred: true, causes }];
  });

function ownCallProblems(context: Context, workload: Found): readonly Problem[] {
  return context.cluster.once(workload, "call problems", () => {
    const ready = podsOf(context.cluster, workload).filter(({ object }) => isPodHealthy(object) && !isFinished(object));
    const logged = ready.flatMap((pod) => readyLogProblems(context, pod));
    // A CronJob has no pod between its runs, and a workload whose pods are not ready is explained through them.
    const isCalling = ready.length > 0 || workload.ref.resource === "cronjobs";
    return [...logged, ...(isCalling ? brokenCalls(context, workload) : [])];
  });
}

function indirectProblems(
  context: Context,
  caller: Found,
  troubles: ReadonlyMap<Found, Trouble | undefined>,
): readonly Problem[] {
  return hopsOf(context, caller).flatMap(({ call, callee }): readonly Problem[] => {
    const causes = troubles.get(callee)?.problems;
    if (causes === undefined) return [];
    const { ref } = context.cluster.workloadOf(caller);
    const part = `${call.service.namespace}/${call.service.name}`;
    const summary = `calls ${displayName(call.service)}, whose own calls fail`;
    const about = { field: call.address?.field, facts: { host: call.host } };
    return [{ ref, reason: "DependencyStuck", part, summary, severity: "failing", ...about, isInferred: true, causes }];
  });
}

/** The workloads that have ready pods behind a Service. */
export function readyWorkloadsBehind(
  { cluster }: Pick<Context, "cluster">,
  service: Found | undefined,
): readonly Found[] {
  if (service === undefined) return [];
  return cluster.once(service, "ready workloads", () => {
    const ready = podsBehind(cluster, service).filter(({ object }) => isPodHealthy(object));
    return [...new Set(ready.map((pod) => cluster.workloadOf(pod)))];
  });
}
