// Finds the feasible nodes for a pod. Per-node filter results are cached for the pod's equivalence class, cross-node
// filters run on the remaining nodes, and resources reserved for nominated pods count as used.
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import type { ClusterView } from "./cluster/cluster-view.ts";
import type { NodeState } from "./cluster/node-state.ts";
import type { PodInfo } from "./cluster/pod-info.ts";
import { withNode } from "./cluster/hypothetical-view.ts";
import { elsewhere, onlyNode } from "./filters/node-filters.ts";
import type { Rejection, SlotFilter } from "./framework.ts";
import { sampleGrowsUntil, sampleNodesMin } from "./limits.ts";
import type { PodClass } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import { Rejections } from "./rejections.ts";
import type { ScheduleInput } from "./schedule.ts";

/** The first rejection by plug-ins that look at more than one node; undefined when none has anything to check. */
export function crossNodeFilter(pod: PodInfo, view: ClusterView, profile: SchedulingProfile): SlotFilter | undefined {
  // A plain loop: this runs for every pod, and most plug-ins have nothing to check.
  const filters: SlotFilter[] = [];
  for (const plugin of profile.filters) {
    const filter = "ofCluster" in plugin ? plugin.ofCluster(pod, view) : undefined;
    if (filter !== undefined) filters.push(filter);
  }
  if (filters.length <= 1) return filters[0];
  return (slot) => {
    for (const filter of filters) {
      const rejection = filter(slot);
      if (rejection !== undefined) return rejection;
    }
    return undefined;
  };
}

export type Found = {
  readonly feasible: Int32Array;
  readonly evaluated: number;
  /** Set when no node is feasible. */
  readonly rejections: Rejections | undefined;
};

/** Finds enough feasible nodes to score, visiting nodes in name order from a random start. */
export function findFeasible({ view, pod, prng, profile, nominatedNode }: ScheduleInput, podClass: PodClass): Found {
  const { size } = view.slots;
  const across = crossNodeFilter(pod, view, profile);
  const beside = withNominatedPods(pod, view, profile, across !== undefined || pod.claims.length > 0);
  const firstReason = (slot: number, rejection: Rejection | undefined): Rejection | undefined => {
    // A rejection that does not depend on nominated pods takes precedence.
    const isAsItIs = rejection !== undefined && rejection.isForOthers !== true;
    return isAsItIs ? rejection : (across?.(slot) ?? rejection ?? beside?.(slot));
  };
  const only = onlyNode(pod, profile.filters);
  if (only !== undefined)
    return evaluateOnlyNode(view, only, (node) => firstReason(node.slot, podClass.ask(node, pod.key)));
  const awaited = nominatedNode === undefined ? undefined : view.node(nominatedNode);
  if (awaited !== undefined && firstReason(awaited.slot, podClass.ask(awaited, pod.key)) === undefined)
    return { feasible: Int32Array.of(awaited.slot), evaluated: 1, rejections: undefined };
  const own = view.node(view.promises.nodeOf(pod.key) ?? "");
  // The nominated node may be rejected for the rest of the class, and so have no cached score.
  if (own !== undefined) podClass.assess(own);
  const reject: SlotFilter = (slot) =>
    firstReason(slot, slot === own?.slot ? podClass.ask(own, pod.key) : podClass.rejectionOf(slot));
  if (podClass.fitsNowhere) {
    // Only the pod's nominated node can still be feasible.
    if (own !== undefined && reject(own.slot) === undefined)
      return { feasible: Int32Array.of(own.slot), evaluated: size, rejections: undefined };
    const rejections = new Rejections(
      view,
      reject,
      own === undefined && across === undefined ? podClass.rejected : undefined,
    );
    return { feasible: new Int32Array(0), evaluated: size, rejections };
  }
  const enough = sampleSize(size, profile.percentageOfNodesToScore);
  const start = enough < size ? prng.below(size) : 0;
  const feasible = view.room.slots(enough);
  const others: SlotFilter | undefined = beside === undefined ? across : (slot) => across?.(slot) ?? beside(slot);
  const { found, seen } =
    own === undefined ? podClass.gather(start, feasible, others) : gatherWith(reject, start, feasible, view);
  if (found === 0 && own === undefined) podClass.noteComplete();
  const rejections = found === 0 ? new Rejections(view, reject) : undefined;
  return { feasible: feasible.subarray(0, found), evaluated: seen, rejections };
}

/** Like `PodClass.gather`, for a pod whose nomination makes its results differ from those of its class. */
function gatherWith(reject: SlotFilter, start: number, into: Int32Array, { slots }: ClusterCache) {
  const { order, size } = slots;
  let [found, seen] = [0, 0];
  for (; seen < size && found < into.length; seen++) {
    const slot = order[(start + seen) % size] as number;
    if (reject(slot) === undefined) into[found++] = slot;
  }
  return { found, seen };
}

/** Evaluates only the node that the pod is pinned to. */
function evaluateOnlyNode(view: ClusterCache, name: string, ask: (node: NodeState) => Rejection | undefined): Found {
  const node = view.node(name);
  const rejection = node === undefined ? elsewhere : ask(node);
  const [evaluated, others] = [view.nodeCount, view.nodeCount - (node === undefined ? 0 : 1)];
  if (node !== undefined && rejection === undefined)
    return { feasible: Int32Array.of(node.slot), evaluated, rejections: undefined };
  const counts = new Map(others > 0 ? [[elsewhere, others]] : []);
  if (node !== undefined && rejection !== undefined) counts.set(rejection, 1);
  const rejections = new Rejections(view, (slot) => (slot === node?.slot ? rejection : elsewhere), counts);
  return { feasible: new Int32Array(0), evaluated, rejections };
}

/** Cross-node filters must also pass with the node's nominated pods added. */
function withNominatedPods(
  pod: PodInfo,
  view: ClusterCache,
  profile: SchedulingProfile,
  hasCrossNodeFilters: boolean,
): SlotFilter | undefined {
  if (view.promises.size === 0 || !(hasCrossNodeFilters || view.promises.anyStated)) return undefined;
  return (slot) => {
    const node = view.at(slot);
    const nominated = node === undefined ? [] : view.promisedBefore(pod, node.name);
    if (node === undefined || nominated.length === 0) return undefined;
    return crossNodeFilter(pod, withNode(view, node.with(nominated)), profile)?.(slot);
  };
}

/** Number of feasible nodes to look for. By default the share falls from 50% to 10% with size, as upstream's does. */
export function sampleSize(nodes: number, percentage: number): number {
  if (nodes <= sampleNodesMin || percentage >= 100) return nodes;
  const counted = percentage > 0 ? nodes : Math.min(nodes, sampleGrowsUntil);
  const share = percentage > 0 ? percentage : 50 - Math.floor(counted / 125);
  return Math.max(sampleNodesMin, Math.floor((counted * share) / 100));
}
