// The PodTopologySpread score. A pod without constraints gets the default ones (hostname and zone) if a Service selects
// it or a controller owns it.
import { hasLabels } from "@keelson/api";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import { podsIn, podsOf } from "../cluster/pod-set.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { ScorePlugin } from "../framework.ts";
import { spreadPods } from "../filters/topology-spread.ts";
import { nodeScoreMax } from "../limits.ts";

const hostLabel = "kubernetes.io/hostname";
const zoneLabel = "topology.kubernetes.io/zone";

type Rule = { readonly maxSkew: number; readonly counts: DomainCounts };

export const spread: ScorePlugin = {
  name: "PodTopologySpread",
  weight: 2,
  ofCluster: (pod, nodes, view) => {
    const states = pod.spread.length > 0;
    const rules = states ? ownRules(pod, view) : defaultRules(pod, view);
    if (rules.length === 0) return undefined;
    const raw = view.room.take(nodes.length);
    const sums = view.room.take(nodes.length);
    for (const { counts, maxSkew } of rules) {
      const domainWeight = Math.log(counts.read(nodes, sums) + 2);
      for (let i = 0; i < nodes.length; i++) {
        const sum = sums[i] as number;
        // Nodes that lack a topology key of the pod's explicit constraints are not scored.
        if (sum >= 0 || states) raw[i] = (raw[i] as number) + sum * domainWeight + (maxSkew - 1);
      }
    }
    return reverseRange(raw);
  },
};

function ownRules(pod: PodInfo, view: ClusterView): readonly Rule[] {
  return pod.spread
    .filter((constraint) => constraint.whenUnsatisfiable === "ScheduleAnyway")
    .map((constraint) => ({ maxSkew: constraint.maxSkew, counts: spreadPods(pod, constraint, view).counts }));
}

function defaultRules(pod: PodInfo, view: ClusterView): readonly Rule[] {
  const { namespace, ownerUid } = pod;
  const selectors = view.serviceSelectors(namespace, pod.labels);
  if (ownerUid === undefined && selectors.length === 0) return [];
  const weigh = (other: PodInfo): number => {
    if (other.namespace !== namespace || other.terminating) return 0;
    if (ownerUid !== undefined && other.ownerUid !== ownerUid) return 0;
    return selectors.every((selector) => hasLabels(other.labels, selector)) ? 1 : 0;
  };
  const among = [ownerUid === undefined ? podsIn(namespace) : podsOf(ownerUid)];
  const kind = JSON.stringify([namespace, ownerUid, selectors]);
  const rule = (topologyKey: string, maxSkew: number): Rule => {
    return { maxSkew, counts: view.count({ key: `like ${topologyKey} ${kind}`, topologyKey, among, weigh }) };
  };
  return [rule(hostLabel, 3), rule(zoneLabel, 5)];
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
