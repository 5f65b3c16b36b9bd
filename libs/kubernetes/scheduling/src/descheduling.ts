// Decides whether evicting a running pod would improve its placement. It runs a scheduling cycle as if the pod had left
// its node, and proposes a move only if that cycle chooses another node that is better by one of the strategies.
import { controllerOf, type Pod, resourceClaimsOf } from "@keelson/api";
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import type { NodeView } from "./cluster/node-state.ts";
import type { PodInfo } from "./cluster/pod-info.ts";
import { crossNodeFilter, findFeasible } from "./feasible.ts";
import { utilizationGainMin } from "./limits.ts";
import { classOf } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import { type ScheduleInput, scoreNodes } from "./schedule.ts";

export const deschedulingStrategies = ["duplicates", "utilization", "spread", "affinity"] as const;
export type DeschedulingStrategy = (typeof deschedulingStrategies)[number];

export type Move = { readonly to: string; readonly strategy: DeschedulingStrategy; readonly why: string };
export type MoveInput = ScheduleInput & { readonly strategies: readonly DeschedulingStrategy[] };

const evictAnnotation = "descheduler.alpha.kubernetes.io/evict";
const keepAnnotation = "descheduler.alpha.kubernetes.io/prefer-no-eviction";
const replacingOwners = ["ReplicaSet", "ReplicationController", "StatefulSet"];
const systemCriticalPriority = 2_000_000_000;

const strategyOfFilter: Readonly<Record<string, DeschedulingStrategy>> = {
  NodeAffinity: "affinity",
  InterPodAffinity: "affinity",
  PodTopologySpread: "spread",
};

/** Whether the pod may be evicted: its owner replaces it, and it loses no data. */
function isMovable({ pod, priority, terminating }: PodInfo): boolean {
  const { metadata, spec } = pod;
  const annotations = metadata.annotations ?? {};
  if (terminating || keepAnnotation in annotations || resourceClaimsOf(pod).length > 0) return false;
  if (!replacingOwners.includes(controllerOf(pod)?.kind ?? "")) return false;
  const hasLocalData = spec?.volumes?.some((one) => (one.emptyDir ?? one.hostPath ?? one.ephemeral) !== undefined);
  return evictAnnotation in annotations || (priority < systemCriticalPriority && hasLocalData !== true);
}

/** The movable pods, grouped by owner and node. The largest groups come first, then those on the fullest nodes. */
export function moveCandidates(view: ClusterCache): readonly PodInfo[][] {
  const groups = view.nodes.flatMap((node) => {
    const byOwner = Map.groupBy(node.pods.values().filter(isMovable), ({ ownerUid }) => ownerUid);
    const share = utilization(node);
    return [...byOwner.values()].map((pods) => ({ pods, share }));
  });
  return groups.sort((a, b) => b.pods.length - a.pods.length || b.share - a.share).map(({ pods }) => pods);
}

/** `input.pod` is a scheduled pod. The view is changed during the call and restored before it returns. */
export function planMove(input: MoveInput): Move | undefined {
  const { view, pod } = input;
  const from = view.node(view.nodeOf(pod.key) ?? "");
  const running: Pod | undefined = from?.pods.get(pod.key)?.pod;
  if (from === undefined || running?.metadata.uid !== pod.uid) return undefined;
  const profile: SchedulingProfile = { ...input.profile, percentageOfNodesToScore: 100 };
  view.removePod(pod.key);
  try {
    return bestMove({ ...input, profile, pod: { ...pod, nodeName: "" } }, from.slot);
  } finally {
    view.setPod(running);
  }
}

function bestMove(input: MoveInput, fromSlot: number): Move | undefined {
  const { view, pod, profile, strategies } = input;
  view.room.clear();
  const podClass = classOf(pod, view, profile);
  const { feasible } = findFeasible(input, podClass);
  if (feasible.length === 0) return undefined;
  const { totals } = scoreNodes(input, feasible, podClass);
  const highest = totals.reduce((a, b) => Math.max(a, b));
  // The scheduler may take any of the best nodes, so each of them must be an improvement.
  const best = [...feasible].filter((_, index) => totals[index] === highest);
  if (best.includes(fromSlot)) return undefined;
  const [from, targets] = [view.at(fromSlot) as NodeView, best.map((slot) => view.at(slot) as NodeView)];
  const to = targets[0]?.name ?? "";
  const move = (strategy: DeschedulingStrategy | undefined, why: string): Move | undefined =>
    strategy !== undefined && strategies.includes(strategy) ? { to, strategy, why } : undefined;
  if (!feasible.includes(fromSlot)) {
    const rejection = podClass.filter(from) ?? crossNodeFilter(pod, view, profile)?.(fromSlot);
    return move(strategyOfFilter[rejection?.plugin ?? ""], `${from.name} fails its ${rejection?.plugin} rules`);
  }
  const siblingsOn = ({ pods }: NodeView): number =>
    pods.values().reduce((count, other) => count + Number(other.ownerUid === pod.ownerUid && !other.terminating), 0);
  const [here, there] = [siblingsOn(from), targets.reduce((most, node) => Math.max(most, siblingsOn(node)), 0)];
  if (there > here) return undefined;
  const before = utilization(from.with([pod]));
  const after = targets.reduce((most, node) => Math.max(most, utilization(node.with([pod]))), 0);
  const percent = (share: number): string => `${Math.round(share * 100)}%`;
  return (
    move(
      there < here ? "duplicates" : undefined,
      `${from.name} runs ${here + 1} pods of its owner, and ${to} ${there}`,
    ) ??
    move(
      before - after >= utilizationGainMin ? "utilization" : undefined,
      `${from.name} is ${percent(before)} requested, and ${to} would be at most ${percent(after)}`,
    )
  );
}

/** The largest requested share of CPU, memory and pods. */
function utilization({ requested, allocatable, pods, podsMax }: NodeView): number {
  const share = (used: number, total: number): number => (total === 0 ? 0 : used / total);
  return Math.max(
    share(requested.cpuMilli, allocatable.cpuMilli),
    share(requested.memory, allocatable.memory),
    share(pods.size, podsMax),
  );
}
