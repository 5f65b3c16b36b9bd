// The two quorums of fenced failover, and its times. Half of a node's witnesses renew its lease, and a fence needs the consent
// of so many that fewer than that remain. So one witness is in both, and it does not consent while its renewal is valid.
import { fnv32Text, ipFamily } from "@keelson/base";
import type { Node } from "../gen/core-v1.ts";
import { podNetworkReadyReason } from "../pod-network.ts";
import { fenceConsentOf, fenceLeaseOf, fenceOf, type FenceWitness } from "./fence-annotations.ts";

/** A lease lasts this long from before the node asks for it. */
export const fenceLeaseMs = 4_000;
/** A renewal counts as valid for this long after it was granted. The excess is for clock drift and packets in flight. */
export const fenceWaitMs = 4_500;

const witnessesMax = 5;
const controlPlaneLabel = "node-role.kubernetes.io/control-plane";
const zoneLabel = "topology.kubernetes.io/zone";

/** The labels of Nodes that `chooseFenceWitnesses` reads. */
export const fenceWitnessLabels: readonly string[] = [controlPlaneLabel, zoneLabel];

/** Whether the witnesses for which `agrees` is true can renew a lease. */
export function canRenewFenceLease(
  witnesses: readonly FenceWitness[],
  agrees: (witness: FenceWitness) => boolean,
): boolean {
  return witnesses.filter(agrees).length * 2 >= witnesses.length;
}

/** Whether so many witnesses consent to the node's fence that the others cannot renew its lease. */
export function hasFenceConsent(node: Node, nodeNamed: (name: string) => Node | undefined): boolean {
  const lease = fenceLeaseOf(node);
  const fence = fenceOf(node);
  if (lease === undefined || fence === undefined) return false;
  if ((lease.bootId ?? "") !== (node.status?.nodeInfo?.bootID ?? "")) return false;
  const mayRenew = ({ name }: FenceWitness): boolean =>
    fenceConsentOf(nodeNamed(name), node.metadata.name ?? "") !== fence.id;
  return !canRenewFenceLease(lease.witnesses, mayRenew);
}

/**
 * The witnesses for a node, by name. They are workers if there are any, because those can renew the lease after the loss of
 * every control plane. Other zones come first, so that they survive the loss of the node's own.
 */
export function chooseFenceWitnesses(node: Node, nodes: readonly Node[]): readonly FenceWitness[] {
  const { name: own = "", labels } = node.metadata;
  const others = nodes.filter((other) => other.metadata.name !== own && canBeFenceWitness(other));
  const workers = others.filter(({ metadata }) => metadata.labels?.[controlPlaneLabel] === undefined);
  return (workers.length > 0 ? workers : others)
    .map((other) => ({
      witness: { name: other.metadata.name ?? "", address: internalIpv4Of(other) ?? "" },
      zoneRank: Number(other.metadata.labels?.[zoneLabel] === labels?.[zoneLabel]),
      rank: fnv32Text(`${other.metadata.name} ${own}`),
    }))
    .sort((a, b) => a.zoneRank - b.zoneRank || a.rank - b.rank)
    .slice(0, witnessesMax)
    .map(({ witness }) => witness)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export function canBeFenceWitness(node: Node): boolean {
  const conditions = node.status?.conditions ?? [];
  return (
    conditions.some(({ type, status }) => type === "Ready" && status === "True") &&
    conditions.some(({ type, reason }) => type === "NetworkUnavailable" && reason === podNetworkReadyReason) &&
    internalIpv4Of(node) !== undefined
  );
}

function internalIpv4Of({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type, address }) => type === "InternalIP" && ipFamily(address) === 4)?.address;
}
