// The brake on evictions. If no node is ready, or most of a zone is not, a network partition is more likely than a loss of
// that many machines, and the remaining nodes could not take the pods.
import { keyOf, type Node, type ObjectView, resources } from "@keelson/api";

export type OutageExtent = "few" | "most" | "all";

export type OutageRule = {
  readonly isDown: (node: Node) => boolean;
  /** In a larger zone, the brake applies only if all nodes of the cluster are down. */
  readonly zoneNodesMax: number;
};

/** A node with this label does not count when an outage is measured. */
const excludeDisruptionLabel = "node.kubernetes.io/exclude-disruption";

/**
 * The size of the outage that `node` is part of. Upstream's threshold for "most": 55% of a zone, and more than two. A zone
 * that is down entirely is evacuated into the others. Nodes without a zone label form one zone.
 */
export function outageExtent(view: ObjectView, node: Node, rule: OutageRule): OutageExtent {
  const nodes = view
    .list(resources.nodes)
    .filter(({ metadata }) => metadata.labels?.[excludeDisruptionLabel] === undefined);
  const isDown = (one: Node): boolean => keyOf(one) === keyOf(node) || rule.isDown(one);
  if (nodes.length > 0 && nodes.every(isDown)) return "all";
  const [region, zone] = [regionOf(node), zoneOf(node)];
  const inZone = nodes.filter((one) => zoneOf(one) === zone && regionOf(one) === region);
  const down = inZone.filter(isDown).length;
  if (inZone.length > rule.zoneNodesMax || down === inZone.length) return "few";
  return down > 2 && down / inZone.length >= 0.55 ? "most" : "few";
}

function zoneOf({ metadata: { labels } }: Node): string {
  return labels?.["failure-domain.beta.kubernetes.io/zone"] ?? labels?.["topology.kubernetes.io/zone"] ?? "";
}

function regionOf({ metadata: { labels } }: Node): string {
  return labels?.["failure-domain.beta.kubernetes.io/region"] ?? labels?.["topology.kubernetes.io/region"] ?? "";
}
