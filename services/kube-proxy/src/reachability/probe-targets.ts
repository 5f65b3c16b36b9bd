// Chooses the addresses at which another node is probed, so that probes take the path of the traffic that they stand for.
import { type EndpointSlice, ipFamily, joinHostPort, type Node, parseCidr, podNetworkReadyReason } from "@keelson/api";
import { formatIp, ipFromNumber } from "@keelson/base";
import { coversAddress } from "@keelson/netrules";
import { addressesOf } from "../node-view.ts";
import { connectedEndpointsMax } from "./limits.ts";

/** A node, and the slices that have an endpoint on it. */
export type NodeWithSlices = { readonly node: Node; readonly slices: readonly EndpointSlice[] };

/**
 * The IPv4 address for echo requests. For a node with ready pods in Keelson's pod network it is their gateway. That is
 * reached through the same route or tunnel as they are, no NetworkPolicy covers it, and after a reboot it is absent until
 * a pod runs again. For any other node it is the InternalIP.
 */
export function echoAddressOf(peer: NodeWithSlices): string | undefined {
  return podGatewayOf(peer) ?? addressesOf(peer.node).find((address) => ipFamily(address) === 4);
}

/** `host:port` of a few ready endpoints that are reached by the same path as the echo address. */
export function endpointAddressesOf(peer: NodeWithSlices): readonly string[] {
  const podCidr = podGatewayOf(peer) === undefined ? undefined : keelsonPodCidrOf(peer.node);
  const endpoints = new Set<string>();
  for (const { address, port } of readyEndpointsOf(peer)) {
    if (port === undefined || (podCidr !== undefined && !coversAddress([podCidr], address, 4))) continue;
    if (endpoints.add(joinHostPort(address, port)).size >= connectedEndpointsMax) break;
  }
  return [...endpoints];
}

/** The CNI plug-in puts the second address of the pod CIDR on the node's end of each pod's link. */
function podGatewayOf(peer: NodeWithSlices): string | undefined {
  const podCidr = keelsonPodCidrOf(peer.node);
  const range = parseCidr(podCidr ?? "");
  if (podCidr === undefined || range === undefined) return undefined;
  const hasReadyPod = readyEndpointsOf(peer).some(({ address }) => coversAddress([podCidr], address, 4));
  return hasReadyPod ? formatIp(ipFromNumber(range.first + 1n, 4)) : undefined;
}

function keelsonPodCidrOf(node: Node): string | undefined {
  return keelsonPodCidrsOf(node).find((cidr) => parseCidr(cidr)?.family === 4);
}

/** Empty with another network plug-in, which may use the pod CIDRs differently or not at all. */
export function keelsonPodCidrsOf({ spec, status }: Node): readonly string[] {
  if (status?.conditions?.some(({ reason }) => reason === podNetworkReadyReason) !== true) return [];
  return spec?.podCIDRs ?? (spec?.podCIDR === undefined ? [] : [spec.podCIDR]);
}

/** An endpoint's IPv4 address, and a TCP port of it if it has one. */
type ReadyEndpoint = { readonly address: string; readonly port: number | undefined };

function* readyEndpointsOf({ node, slices }: NodeWithSlices): Generator<ReadyEndpoint> {
  for (const { addressType, endpoints, ports } of slices) {
    if (addressType !== "IPv4") continue;
    const port = ports?.find(({ protocol = "TCP" }) => protocol === "TCP")?.port;
    for (const { addresses, conditions, nodeName } of endpoints) {
      // With `publishNotReadyAddresses`, `ready` is always true, and `serving` has the pod's own readiness.
      const isReady = conditions?.ready !== false && conditions?.serving !== false && conditions?.terminating !== true;
      const [address] = addresses;
      if (nodeName === node.metadata.name && isReady && address !== undefined) yield { address, port };
    }
  }
}
