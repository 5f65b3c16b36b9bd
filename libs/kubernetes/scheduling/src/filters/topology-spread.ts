// The PodTopologySpread filter: scheduling a pod must not put a topology domain more than maxSkew above the emptiest
// one. Domains are counted over the nodes that are eligible for the pod.
import {
  hasLabels,
  type LabelSelector,
  type TopologySpreadConstraint,
  labelsMatch,
  type Labels,
  untolerated,
} from "@keelson/api";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { NodeGroup } from "../cluster/node-group.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import { type PodSet, podsIn, podsOf } from "../cluster/pod-set.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import { reject, type FilterPlugin } from "../framework.ts";
import { matchesNodeAffinity } from "./node-filters.ts";

const name = "PodTopologySpread";
const missing = reject(name, "node(s) didn't match pod topology spread constraints (missing required label)", false);
const skewed = reject(name, "node(s) didn't match pod topology spread constraints", true);

/** `defaults` apply to pods that have no constraints of their own. */
export function podTopologySpread(defaults: readonly TopologySpreadConstraint[]): FilterPlugin {
  return {
    name,
    helpedBy: ["node-added", "node-changed", "pod-removed", "pod-placed", "pod-changed"],
    ofCluster: (pod, view) => {
      if (pod.spread.length + defaults.length === 0) return undefined;
      const hard = spreadRules(pod, view, { when: "DoNotSchedule", defaults });
      if (hard.length === 0) return undefined;
      const keys = hard.map(({ constraint }) => constraint.topologyKey);
      const rules = hard.map((rule) => {
        const { counts, group } = spreadPods(pod, rule, view, keys);
        const fewest = group.domains >= (rule.constraint.minDomains ?? 1) ? counts.fewest(group.domains) : 0;
        return { counts, most: rule.constraint.maxSkew + fewest - rule.peers.weigh(pod) };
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
}

/** The pods that a constraint counts. Terminating pods never count. */
export type Peers = {
  readonly key: string;
  readonly among: readonly PodSet[];
  readonly weigh: (pod: PodInfo) => number;
};
export type SpreadRule = { readonly constraint: TopologySpreadConstraint; readonly peers: Peers };

/** The pod's constraints of one kind, or the defaults if it has none at all. */
export function spreadRules(
  pod: PodInfo,
  view: ClusterView,
  { when, defaults }: { readonly when: string; readonly defaults: readonly TopologySpreadConstraint[] },
): readonly SpreadRule[] {
  const isOwn = pod.spread.length > 0;
  return (isOwn ? pod.spread : defaults).flatMap((constraint) => {
    if (constraint.whenUnsatisfiable !== when) return [];
    const peers = isOwn ? selectedPeers(pod, constraint) : defaultPeers(pod, view);
    return peers === undefined ? [] : [{ constraint, peers }];
  });
}

function selectedPeers({ namespace, labels }: PodInfo, constraint: TopologySpreadConstraint): Peers {
  const selector = spreadSelector(constraint, labels);
  return {
    key: JSON.stringify([namespace, selector]),
    among: [podsIn(namespace)],
    weigh: (other) =>
      other.namespace === namespace && !other.terminating && labelsMatch(selector, other.labels) ? 1 : 0,
  };
}

/** The pods of the same controller and the same Services; undefined if the pod has neither. */
export function defaultPeers({ namespace, ownerUid, labels }: PodInfo, view: ClusterView): Peers | undefined {
  const selectors = view.serviceSelectors(namespace, labels);
  if (ownerUid === undefined && selectors.length === 0) return undefined;
  return {
    key: JSON.stringify([namespace, ownerUid, selectors]),
    among: [ownerUid === undefined ? podsIn(namespace) : podsOf(ownerUid)],
    weigh: (other) => {
      if (other.namespace !== namespace || other.terminating) return 0;
      if (ownerUid !== undefined && other.ownerUid !== ownerUid) return 0;
      return selectors.every((selector) => hasLabels(other.labels, selector)) ? 1 : 0;
    },
  };
}

/** Counts the peers by domain, on the eligible nodes (`group`). `keys` are the labels that eligible nodes need. */
export function spreadPods(
  pod: PodInfo,
  { constraint, peers }: SpreadRule,
  view: ClusterView,
  keys: readonly string[],
): { readonly counts: DomainCounts; readonly group: NodeGroup } {
  const { topologyKey } = constraint;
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
  return { counts: view.count({ ...peers, key: `spread ${key} ${peers.key}`, topologyKey, group }), group };
}

/** The constraint's selector, narrowed by `matchLabelKeys` to the pod's own values. */
function spreadSelector(constraint: TopologySpreadConstraint, labels: Labels): LabelSelector | undefined {
  const keys = constraint.matchLabelKeys ?? [];
  const { labelSelector } = constraint;
  if (keys.length === 0 || labelSelector === undefined) return labelSelector;
  const own = keys.filter((key) => labels[key] !== undefined).map((key) => [key, labels[key] as string] as const);
  return { ...labelSelector, matchLabels: { ...labelSelector.matchLabels, ...Object.fromEntries(own) } };
}
