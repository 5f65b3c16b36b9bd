// Containers of one node that ended together are one event of that node, such as its restart, and not a fault of each.
import { conditionOf, textAt } from "@keelson/api";
import { counted } from "@keelson/base";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { containerStatusesOf } from "../cluster/pods.ts";
import { timeAt } from "../cluster/times.ts";
import { overAfterMs, sameEndMs, settledRunMs, sharedEndWorkloadsMin } from "../limits.ts";
import { type Context, isYoung, type Problem } from "../rule.ts";

/** A container that runs. `endedMs` and `lastedMs` are about its previous run, and NaN if it had none. */
type Run = { readonly pod: Found; readonly startedMs: number; readonly endedMs: number; readonly lastedMs: number };

/** The restarts of the last day on the nodes of a namespace's pods, or with "" of all pods. They are over. */
export function nodeRestarts(context: Context, namespace: string): readonly Problem[] {
  return [...runsByNode(context)].flatMap(([node, runs]) => {
    const event = runs
      .values()
      .filter(({ pod }) => namespace === "" || pod.ref.namespace === namespace)
      .filter(({ endedMs }) => isYoung(context, endedMs, overAfterMs))
      .map(({ endedMs }) => eventAt(context, node, endedMs))
      .find((one) => one?.severity === "over");
    return event ?? [];
  });
}

/** The event of a pod's node in which one of its containers ended, if there is one. It is over if nothing there outlived it. */
export function sharedEndOf(context: Context, pod: Found, endedMs: number): Problem | undefined {
  const node = textAt(pod.object, "spec", "nodeName");
  context.cluster.isListed("pods", pod.ref.namespace);
  context.cluster.get(builtinRef("nodes", "", node));
  return eventAt(context, node, endedMs);
}

function eventAt(context: Context, node: string, atMs: number): Problem | undefined {
  return context.cluster.once(eventAt, `${node} ${atMs}`, () => findEvent(context, node, atMs));
}

function findEvent(context: Context, node: string, atMs: number): Problem | undefined {
  const { cluster } = context;
  const ref = builtinRef("nodes", "", node);
  const runs = runsByNode(context).get(node) ?? [];
  const ended = runs.filter(({ endedMs }) => Math.abs(endedMs - atMs) <= sameEndMs);
  const workloads = new Set(ended.map(({ pod }) => cluster.workloadOf(pod))).size;
  const hasSurvivor = runs.some(({ startedMs }) => startedMs < atMs - sameEndMs);
  const readyMs = timeAt(conditionOf(cluster.peek(ref)?.object, "Ready"), "lastTransitionTime") ?? 0;
  const hasReturned = readyMs >= atMs && ended.some(({ startedMs }) => readyMs <= startedMs + sameEndMs);
  if (workloads < sharedEndWorkloadsMin && (hasSurvivor || !hasReturned)) return undefined;
  const summary = `had the containers of ${counted(workloads, "workload")} end together`;
  // After short runs, containers that end together are in a loop, and will do so again.
  const isRestart = !hasSurvivor && (hasReturned || ended.some(({ lastedMs }) => lastedMs >= settledRunMs));
  return isRestart
    ? { ref, reason: "NodeRestarted", summary, severity: "over", sinceMs: atMs }
    : { ref, reason: "NodeSuspected", summary, isInferred: true, sinceMs: atMs };
}

function runsByNode({ cluster }: Context): ReadonlyMap<string, readonly Run[]> {
  return cluster.once(runsByNode, "", () => {
    const runs = cluster.atHand("pods", "").flatMap((pod) =>
      containerStatusesOf(pod.object).flatMap((status) => {
        const startedMs = timeAt(status, "state", "running", "startedAt");
        const endedMs = timeAt(status, "lastState", "terminated", "finishedAt") ?? NaN;
        const lastedMs = endedMs - (timeAt(status, "lastState", "terminated", "startedAt") ?? NaN);
        return startedMs === undefined ? [] : { pod, startedMs, endedMs, lastedMs };
      }),
    );
    return Map.groupBy(runs, ({ pod }) => textAt(pod.object, "spec", "nodeName"));
  });
}
