// One scheduling cycle: filter, score, select. Pure: the same view, pod, seed and profile always give the same result,
// so a decision can be replayed.
import type { Prng } from "@keelson/base";
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import type { PodInfo } from "./cluster/pod-info.ts";
import { findFeasible } from "./feasible.ts";
import { classOf, type PodClass } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import type { Rejections } from "./rejections.ts";

export type PluginScores = Readonly<Record<string, number>>;

export type Decision =
  | {
      readonly kind: "placed";
      readonly node: string;
      /** Weighted total of the chosen node, and what each plug-in gave it (unweighted). */
      readonly score: number;
      readonly scores: PluginScores;
      readonly feasible: number;
      readonly evaluated: number;
      readonly why: string;
    }
  | {
      readonly kind: "unschedulable";
      readonly rejections: Rejections;
      /** Plug-ins that rejected some node: their events decide when to try again. */
      readonly plugins: readonly string[];
      readonly nodes: number;
    };

export type ScheduleInput = {
  readonly view: ClusterCache;
  readonly pod: PodInfo;
  readonly prng: Prng;
  /** Cached results are keyed by the profile's scheduler name. */
  readonly profile: SchedulingProfile;
  /** The node that the pod has been waiting for. If it fits, it is chosen without a look at the others. */
  readonly nominatedNode?: string | undefined;
};

/** Decides where a pod goes. */
export function schedulePod(input: ScheduleInput): Decision {
  const { view, pod, prng, profile } = input;
  view.room.clear();
  const podClass = classOf(pod, view, profile);
  const { feasible, evaluated, rejections } = findFeasible(input, podClass);
  if (rejections !== undefined)
    return { kind: "unschedulable", rejections, plugins: rejections.plugins, nodes: view.nodeCount };
  const { totals, byPlugin } = scoreNodes(input, feasible, podClass);
  const best = pick(feasible, totals, view.slots.lastChosen, prng);
  const slot = feasible[best] as number;
  const node = view.at(slot)?.name ?? "";
  const scores: Record<string, number> = {};
  for (const { name } of feasible.length === 1 ? [] : profile.scores) {
    const score = byPlugin.get(name)?.[best] ?? podClass.scoreOf(name, slot);
    if (score !== undefined) scores[name] = score;
  }
  const score = totals[best] as number;
  const parts = Object.entries(scores).map(([name, part]) => `${name} ${part}`);
  const ranking = feasible.length === 1 ? "" : `; ${node} scored ${score} (${parts.join(", ")})`;
  return {
    kind: "placed",
    node,
    score,
    scores,
    feasible: feasible.length,
    evaluated,
    why:
      node === input.nominatedNode
        ? `its nominated node ${node} fits`
        : `${feasible.length} of ${view.nodeCount} nodes fit${ranking}`,
  };
}

export function scoreNodes(
  { pod, view, profile }: Omit<ScheduleInput, "prng">,
  nodes: Int32Array,
  podClass: PodClass,
): { readonly totals: Float64Array; readonly byPlugin: ReadonlyMap<string, Float64Array> } {
  const byPlugin = new Map<string, Float64Array>();
  if (nodes.length === 1) return { totals: view.room.take(1), byPlugin };
  const totals = podClass.fixedScores(nodes);
  for (const plugin of profile.scores) {
    const scores = "ofCluster" in plugin ? plugin.ofCluster(pod, nodes, view) : podClass.stretched(plugin.name, nodes);
    if (scores === undefined) continue;
    byPlugin.set(plugin.name, scores);
    for (let i = 0; i < nodes.length; i++) totals[i] = (totals[i] as number) + (scores[i] as number) * plugin.weight;
  }
  return { totals, byPlugin };
}

/** Selects the highest total. Ties go to the least recently chosen node, and then are broken at random. */
function pick(nodes: Int32Array, totals: Float64Array, lastChosen: Float64Array, prng: Prng): number {
  let highest = Number.NEGATIVE_INFINITY;
  let oldest = Number.POSITIVE_INFINITY;
  let equals = 0;
  for (let i = 0; i < nodes.length; i++) {
    const total = totals[i] as number;
    if (total < highest) continue;
    const chosen = lastChosen[nodes[i] as number] as number;
    if (total === highest && chosen > oldest) continue;
    equals = total === highest && chosen === oldest ? equals + 1 : 1;
    highest = total;
    oldest = chosen;
  }
  let best = -1;
  for (let left = prng.below(equals); left >= 0; left--) {
    do best++;
    while (totals[best] !== highest || lastChosen[nodes[best] as number] !== oldest);
  }
  return best;
}
