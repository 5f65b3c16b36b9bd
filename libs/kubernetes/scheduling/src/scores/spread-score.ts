// The PodTopologySpread score. A pod without constraints gets the default ones (hostname and zone) if a Service selects
// it or a controller owns it.
import type { TopologySpreadConstraint } from "@keelson/api";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { ScorePlugin } from "../framework.ts";
import { defaultPeers, spreadPods, spreadRules } from "../filters/topology-spread.ts";
import { nodeScoreMax } from "../limits.ts";

const hostLabel = "kubernetes.io/hostname";
const systemDefaults: readonly TopologySpreadConstraint[] = [
  { topologyKey: hostLabel, maxSkew: 3, whenUnsatisfiable: "ScheduleAnyway" },
  { topologyKey: "topology.kubernetes.io/zone", maxSkew: 5, whenUnsatisfiable: "ScheduleAnyway" },
];

type Rule = { readonly constraint: TopologySpreadConstraint; readonly counts: DomainCounts };

/** `defaults` replace the system defaults. */
export function spreadScore(defaults: readonly TopologySpreadConstraint[] | undefined): ScorePlugin {
  return {
    name: "PodTopologySpread",
    weight: 2,
    ofCluster: (pod, nodes, view) => {
      const isSystem = pod.spread.length === 0 && defaults === undefined;
      const rules = isSystem ? systemRules(pod, view) : statedRules(pod, view, defaults ?? []);
      if (rules.length === 0) return undefined;
      // Nodes that lack a topology key are not scored, except by the system defaults.
      const hasKeys = (slot: number): boolean => rules.every(({ counts }) => counts.domainOf(slot) >= 0);
      const scored = isSystem || rules.length === 1 || nodes.every(hasKeys) ? nodes : nodes.filter(hasKeys);
      const raw = view.room.take(nodes.length);
      const sums = view.room.take(nodes.length);
      for (const { counts, constraint } of rules) {
        let domains = counts.read(scored, sums);
        if (scored !== nodes) counts.read(nodes, sums);
        if (isSystem && constraint.topologyKey === hostLabel) domains = nodes.length;
        // The nodes without a zone count as one more zone.
        else if (isSystem && domains > 0 && sums.includes(Number.NaN)) domains++;
        const [domainWeight, slack] = [Math.log(domains + 2), constraint.maxSkew - 1];
        for (let i = 0; i < nodes.length; i++) {
          const sum = sums[i] as number;
          if (sum >= 0 || !isSystem) raw[i] = (raw[i] as number) + sum * domainWeight + slack;
        }
      }
      return reverseRange(raw);
    },
  };
}

function statedRules(pod: PodInfo, view: ClusterView, defaults: readonly TopologySpreadConstraint[]): readonly Rule[] {
  const rules = spreadRules(pod, view, { when: "ScheduleAnyway", defaults });
  const keys = rules.map(({ constraint }) => constraint.topologyKey);
  return rules.map((rule) => ({ constraint: rule.constraint, counts: spreadPods(pod, rule, view, keys).counts }));
}

function systemRules(pod: PodInfo, view: ClusterView): readonly Rule[] {
  const peers = defaultPeers(pod, view);
  if (peers === undefined) return [];
  const isAnywhere = pod.nodeSelector === undefined && pod.requiredNodeTerms === undefined;
  return systemDefaults.map((constraint) => {
    const { topologyKey } = constraint;
    const counts = isAnywhere
      ? view.count({ key: `like ${topologyKey} ${peers.key}`, topologyKey, among: peers.among, weigh: peers.weigh })
      : spreadPods(pod, { constraint, peers }, view, []).counts;
    return { constraint, counts };
  });
}

/** The smallest value becomes 100. NaN entries get 0 and are ignored. */
function reverseRange(raw: Float64Array): Float64Array {
  let smallest = Number.POSITIVE_INFINITY;
  let largest = Number.NEGATIVE_INFINITY;
  for (let i = 0; i < raw.length; i++) {
    const value = Math.round(raw[i] as number);
    raw[i] = value;
    if (value < smallest) smallest = value;
    if (value > largest) largest = value;
  }
  for (let i = 0; i < raw.length; i++) {
    const value = raw[i] as number;
    if (Number.isNaN(value)) raw[i] = 0;
    else raw[i] = largest === 0 ? nodeScoreMax : Math.floor((nodeScoreMax * (largest + smallest - value)) / largest);
  }
  return raw;
}
