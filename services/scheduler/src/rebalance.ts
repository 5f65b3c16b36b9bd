// Spreads replicas again when a lost node returns. Its pods are replaced within seconds, so even a reboot can leave all
// replicas of a workload on one node, whose loss would then be an outage. Only pods that were created meanwhile move.
import {
  controllerOf,
  isNodeLost,
  type Node,
  parseTime,
  type Pod,
  resources,
  unreachableConditionOf,
} from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import { Descheduler, type DeschedulerWorld } from "./descheduler.ts";
import { lossClockSkewMs, rebalanceEveryMs, rebalanceForMs } from "./limits.ts";

export async function rebalanceAfterNodeLoss(world: DeschedulerWorld, scope: Scope): Promise<void> {
  const { clock, informers } = world;
  const [nodes, pods] = [informers.of<Node>(resources.nodes), informers.of<Pod>(resources.pods)];
  /** By node, on the wall clock. */
  const lostSinceMs = new Map<string, number>();
  /** By UID, until when on the monotonic clock a pod may be moved. */
  const movable = new Map<string | undefined, number>();
  const onNode = (name: string, node: Node | undefined): void => {
    const sinceMs = lostSinceMs.get(name);
    if (isNodeLost(node)) {
      lostSinceMs.set(name, sinceMs ?? timeMsOf(unreachableConditionOf(node)?.lastTransitionTime));
      return;
    }
    lostSinceMs.delete(name);
    if (sinceMs === undefined || node === undefined) return;
    for (const pod of pods.list())
      if (isReplica(pod) && timeMsOf(pod.metadata.creationTimestamp) >= sinceMs - lossClockSkewMs)
        movable.set(pod.metadata.uid, clock.monoMs() + rebalanceForMs);
  };
  scope.onStop(nodes.onChange(({ key, object }) => onNode(key, object)));
  for (const node of nodes.list()) onNode(node.metadata.name ?? "", node);

  const descheduler = new Descheduler(world, {
    strategies: ["duplicates", "spread"],
    mayMove: ({ uid }) => movable.has(uid),
  });
  while (!scope.stopped) {
    await untilStopped(
      scope,
      nodes.until(() => movable.size > 0),
    );
    await scope.sleep(rebalanceEveryMs);
    await descheduler.pass(scope);
    for (const [uid, untilMs] of movable) if (untilMs <= clock.monoMs()) movable.delete(uid);
  }
}

function isReplica(pod: Pod): boolean {
  const kind = controllerOf(pod)?.kind;
  return kind === "ReplicaSet" || kind === "ReplicationController";
}

function timeMsOf(time: string | null | undefined): number {
  return parseTime(time ?? "") ?? Number.NaN;
}
