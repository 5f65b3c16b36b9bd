// Preemption: when no node fits, finds the node where evicting lower-priority pods does the least harm. Potential
// victims are added back (reprieved) most important first, so that only the necessary ones are evicted.
import { type PodDisruptionBudget, labelsMatch } from "@keelson/api";
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import type { NodeState } from "./cluster/node-state.ts";
import type { PodInfo } from "./cluster/pod-info.ts";
import { withNode } from "./cluster/hypothetical-view.ts";
import { crossNodeFilter } from "./feasible.ts";
import { preemptionCandidatesMax } from "./limits.ts";
import { preemptionMessage, preemptionNeverMessage } from "./messages.ts";
import { classOf, type PodClass } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import type { Rejections } from "./rejections.ts";
import type { Candidate } from "./victims.ts";

export type Preemption =
  | { readonly kind: "evict"; readonly node: string; readonly victims: readonly PodInfo[]; readonly why: string }
  | { readonly kind: "none"; readonly message: string };

export type PreemptionInput = {
  readonly view: ClusterCache;
  readonly pod: PodInfo;
  /** The rejections from the scheduling attempt just made on this view. */
  readonly rejections: Rejections;
  readonly profile: SchedulingProfile;
  readonly budgets: readonly PodDisruptionBudget[];
};

/** Finds a node and the victims to evict from it. */
export function planPreemption(input: PreemptionInput): Preemption {
  return choosePreemption(input, preemptionCandidates(input));
}

/** Chooses among the candidates, which extenders may have changed. */
export function choosePreemption(input: PreemptionInput, candidates: readonly Candidate[]): Preemption {
  const { view, pod, rejections } = input;
  if (pod.pod.spec?.preemptionPolicy === "Never") return { kind: "none", message: preemptionNeverMessage };
  let best: Candidate | undefined;
  for (const candidate of candidates)
    if (best === undefined || compareCandidates(candidate, best) < 0) best = candidate;
  if (best === undefined) {
    let helpful = 0;
    for (const [{ resolvable }, nodes] of rejections.counts) if (resolvable) helpful += nodes;
    return { kind: "none", message: preemptionMessage(view.nodeCount, view.nodeCount - helpful, helpful) };
  }
  const names = best.victims.map((victim) => victim.key).join(", ");
  return {
    kind: "evict",
    node: best.node,
    victims: best.victims,
    why: `${names} of lower priority must leave ${best.node}`,
  };
}

/** The nodes on which evicting pods would make room, each with its victims. */
export function preemptionCandidates(input: PreemptionInput): readonly Candidate[] {
  const { view, pod, rejections, profile, budgets } = input;
  const candidates: Candidate[] = [];
  if (pod.pod.spec?.preemptionPolicy === "Never") return candidates;
  if (!view.anyPodBelow(pod.priority) || rejections.counts.keys().every(({ resolvable }) => !resolvable))
    return candidates;
  const podClass = classOf(pod, view, profile);
  const { victims } = podClass;
  victims.heed(budgets);
  // A node's result can be cached until the node changes, unless it depends on other nodes or on a nomination.
  const isCacheable = !hasCrossNodeFilters(input) && view.promises.nodeOf(pod.key) === undefined;
  const { order, size } = view.slots;
  const { percentage = 0, absolute = preemptionCandidatesMax } = profile.preemptionCandidates ?? {};
  const enough = Math.max(1, absolute, Math.floor((size * percentage) / 100));
  for (let i = 0; i < size && candidates.length < enough; i++) {
    const slot = order[i] as number;
    if (isCacheable && victims.isUseless(slot)) continue;
    const node = view.at(slot);
    if (node === undefined || rejections.at(slot)?.resolvable !== true) continue;
    const find = (): Candidate | undefined => tryNode(node, input, podClass);
    const candidate = isCacheable ? victims.at(slot, find) : find();
    if (candidate !== undefined) candidates.push(candidate);
  }
  return candidates;
}

/** Whether any cross-node filter applies to the pod. */
function hasCrossNodeFilters({ view, pod, profile }: PreemptionInput): boolean {
  return view.promises.anyStated || crossNodeFilter(pod, view, profile) !== undefined;
}

function tryNode(node: NodeState, input: PreemptionInput, podClass: PodClass): Candidate | undefined {
  const { view, pod, budgets, profile } = input;
  const lower = [...node.pods.values()].filter((other) => other.priority < pod.priority);
  if (lower.length === 0) return undefined;
  const candidateNode = node.with(view.promisedBefore(pod, node.name));
  for (const other of lower) candidateNode.remove(other.key);
  const across = hasCrossNodeFilters(input);
  const fits = (): boolean => {
    if (podClass.filter(candidateNode) !== undefined) return false;
    return !across || crossNodeFilter(pod, withNode(view, candidateNode), profile)?.(candidateNode.slot) === undefined;
  };
  if (!fits()) return undefined;
  const victims: PodInfo[] = [];
  let violations = 0;
  const protectedPods = violatingBudgets(lower, budgets);
  const ordered = [...protectedPods, ...lower.filter((other) => !protectedPods.includes(other)).sort(moreImportant)];
  for (const other of ordered) {
    candidateNode.add(other);
    if (fits()) continue;
    candidateNode.remove(other.key);
    victims.push(other);
    if (protectedPods.includes(other)) violations++;
  }
  return { node: node.name, victims: victims.sort(moreImportant), violations };
}

/** Higher priority first; among equals the one that has run longer. */
function moreImportant(a: PodInfo, b: PodInfo): number {
  return b.priority - a.priority || a.startedMs - b.startedMs || a.createdMs - b.createdMs;
}

/**
 * Fewest PodDisruptionBudget violations, then lowest top victim priority, lowest priority sum, fewest victims, and
 * youngest victims.
 */
function compareCandidates(a: Candidate, b: Candidate): number {
  const highest = (candidate: Candidate): number => candidate.victims[0]?.priority ?? Number.NEGATIVE_INFINITY;
  const sum = (candidate: Candidate): number =>
    candidate.victims.reduce((total, victim) => total + victim.priority + 2 ** 31, 0);
  const [firstOfA, firstOfB] = [a.victims[0], b.victims[0]];
  return (
    a.violations - b.violations ||
    highest(a) - highest(b) ||
    sum(a) - sum(b) ||
    a.victims.length - b.victims.length ||
    (firstOfA && firstOfB && moreImportant(firstOfB, firstOfA)) ||
    (a.node < b.node ? -1 : 1)
  );
}

/** Pods whose eviction would violate a PodDisruptionBudget, most important first. They are reprieved first. */
function violatingBudgets(pods: readonly PodInfo[], budgets: readonly PodDisruptionBudget[]): readonly PodInfo[] {
  const left = new Map(budgets.map((budget) => [budget, budget.status?.disruptionsAllowed ?? 0]));
  return [...pods].sort(moreImportant).filter((pod) => {
    const covering = budgets.filter((budget) => covers(budget, pod));
    for (const budget of covering) left.set(budget, (left.get(budget) ?? 0) - 1);
    return covering.some((budget) => (left.get(budget) ?? 0) < 0);
  });
}

function covers({ metadata, spec }: PodDisruptionBudget, pod: PodInfo): boolean {
  return (
    metadata?.namespace === pod.namespace && spec?.selector !== undefined && labelsMatch(spec.selector, pod.labels)
  );
}
