// The PodTopologySpread filter: scheduling a pod must not put a topology domain more than maxSkew above the emptiest
// one. Domains are counted over the nodes that are eligible for the pod.
import { type LabelSelector, type TopologySpreadConstraint, labelsMatch, type Labels, untolerated } from "@keelson/api";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { NodeGroup } from "../cluster/node-group.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import { podsIn } from "../cluster/pod-set.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import { reject, type FilterPlugin } from "../framework.ts";
import { matchesNodeAffinity } from "./node-filters.ts";

const name = "PodTopologySpread";
const missing = reject(name, "node(s) didn't match pod topology spread constraints (missing required label)", false);
const skewed = reject(name, "node(s) didn't match pod topology spread constraints", true);

export const podTopologySpread: FilterPlugin = {
  name,
  helpedBy: ["node-added", "node-changed", "pod-removed", "pod-placed", "pod-changed"],
  ofCluster: (pod, view) => {
    const hard = pod.spread.filter((constraint) => constraint.whenUnsatisfiable === "DoNotSchedule");
    if (hard.length === 0) return undefined;
    const keys = hard.map(({ topologyKey }) => topologyKey);
    const rules = hard.map((constraint) => {
      const { counts, group, selector } = spreadPods(pod, constraint, view, keys);
      const fewest = group.domains >= (constraint.minDomains ?? 1) ? counts.fewest(group.domains) : 0;
      const self = labelsMatch(selector, pod.labels) ? 1 : 0;
      return { counts, most: constraint.maxSkew + fewest - self };
    });
    return (slot) => {
      for (const { counts, most } of rules) {
        if (counts.domainOf(slot) < 0) return missing;
        if (counts.at(slot) > most) return skewed;
      }
      return undefined;
    };
  },
};

type SpreadPods = {
  readonly counts: DomainCounts;
  /** The eligible nodes. */
  readonly group: NodeGroup;
  readonly selector: LabelSelector | undefined;
};

/** Counts matching pods by domain, excluding terminating ones. `keys` are the labels that eligible nodes need. */
export function spreadPods(
  pod: PodInfo,
  constraint: TopologySpreadConstraint,
  view: ClusterView,
  keys: readonly string[] = [],
): SpreadPods {
  const { topologyKey } = constraint;
  const { namespace } = pod;
  const selector = spreadSelector(constraint, pod.labels);
  const honorsAffinity = (constraint.nodeAffinityPolicy ?? "Honor") === "Honor";
  const honorsTaints = (constraint.nodeTaintsPolicy ?? "Ignore") === "Honor";
  const key = JSON.stringify([
    topologyKey,
    keys.filter((other) => other !== topologyKey),
    honorsAffinity && [pod.nodeSelector, pod.requiredNodeTerms],
    honorsTaints && pod.tolerations,
  ]);
  const group = view.group(key, topologyKey, (node) => {
    if (keys.some((other) => node.labels[other] === undefined)) return false;
    if (honorsAffinity && !matchesNodeAffinity(pod, node)) return false;
    return !honorsTaints || untolerated(node.taints, pod.tolerations, ["NoSchedule", "NoExecute"]) === undefined;
  });
  const counts = view.count({
    key: `spread ${key} ${JSON.stringify([namespace, selector])}`,
    topologyKey,
    among: [podsIn(namespace)],
    weigh: (other) =>
      other.namespace === namespace && !other.terminating && labelsMatch(selector, other.labels) ? 1 : 0,
    group,
  });
  return { counts, group, selector };
}

/** The constraint's selector, narrowed by `matchLabelKeys` to the pod's own values. */
function spreadSelector(constraint: TopologySpreadConstraint, labels: Labels): LabelSelector | undefined {
  const keys = constraint.matchLabelKeys ?? [];
  const { labelSelector } = constraint;
  if (keys.length === 0 || labelSelector === undefined) return labelSelector;
  const own = keys.filter((key) => labels[key] !== undefined).map((key) => [key, labels[key] as string] as const);
  return { ...labelSelector, matchLabels: { ...labelSelector.matchLabels, ...Object.fromEntries(own) } };
}
