// A node needs to be reachable from the other nodes. On Keelson, each node's proxy records an Event when it loses another,
// and one when it has it back. Other clusters have no such Events.
import { conditionOf, textAt } from "@keelson/api";
import { reachableReason, unreachableEventRepeatMs, unreachableReason } from "@keelson/reachability";
import type { Cluster } from "../cluster/cluster.ts";
import { eventsOf, type Note } from "../cluster/events.ts";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { isReady } from "../cluster/pods.ts";
import { timeAt } from "../cluster/times.ts";
import { type Context, isYoung, type Problem } from "../rule.ts";
import { listed } from "../text.ts";

/** A proxy repeats its Event while the problem lasts. One repetition may be lost. */
const currentForMs = 2.2 * unreachableEventRepeatMs;

/** The problem of a ready node that other nodes cannot reach. */
export function unreachableNode(context: Context, node: Found): readonly Problem[] {
  if (!reportedNodes(context.cluster).has(node.ref.name)) return [];
  const events = eventsOf(context.cluster, node).filter(({ reason }) =>
    [unreachableReason, reachableReason].includes(reason),
  );
  const byObserver = Map.groupBy(events, ({ message }) => /\bNode (\S+)/.exec(message)?.[1] ?? "");
  const observers = [...byObserver]
    .filter(([name, [latest]]) => isStillTrue(context, name, latest))
    .map(([name]) => name);
  if (observers.length === 0) return [];
  return [
    {
      ref: node.ref,
      reason: "NodeUnreachable",
      summary: `looks ready, but cannot be reached from ${listed(observers.toSorted())}`,
      detail: "the machine is down, or the network between them is cut; new connections avoid its endpoints",
    },
  ];
}

/** The Events of all nodes are read at once, since a read for each would be thousands. */
function reportedNodes(cluster: Cluster): ReadonlySet<string> {
  return cluster.once(reportedNodes, "", () => {
    const reports = cluster
      .list("events", "default")
      .filter(({ object }) => textAt(object, "reason") === unreachableReason);
    return new Set(reports.map(({ object }) => textAt(object, "involvedObject", "name")));
  });
}

/** An observer that has been down since its Event could not take it back. */
function isStillTrue(context: Context, observerName: string, latest: Note | undefined): boolean {
  if (latest?.reason !== unreachableReason || !isYoung(context, latest.atMs, currentForMs)) return false;
  const observer = context.cluster.get(builtinRef("nodes", "", observerName));
  if (observer === undefined || !isReady(observer.object)) return false;
  return (timeAt(conditionOf(observer.object, "Ready"), "lastTransitionTime") ?? 0) <= (latest.atMs ?? 0);
}
