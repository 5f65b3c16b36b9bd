// A reference model of NetworkPolicy: decides whether a packet is allowed, object by object, straight from the API
// documentation.
import {
  selectorMatches,
  selectorOf,
  type EndpointSlice,
  type Namespace,
  type NetworkPolicy,
  type NetworkPolicyPeer,
  type NetworkPolicyPort,
  type Pod,
  type Service,
} from "@keelson/api";
import type { Packet } from "./nft-reader.ts";

export type Cluster = {
  readonly namespaces: readonly Namespace[];
  readonly pods: readonly Pod[];
  readonly policies: readonly NetworkPolicy[];
  /** At most one, with one slice: an add-on, represented as a pod with the Service's labels. */
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
};

/** "For a connection from a source pod to a destination pod to be allowed, both the egress policy on the source pod and
 * the ingress policy on the destination pod need to allow the connection." */
export function mayPass(cluster: Cluster, packet: Packet): boolean {
  const source = podAt(cluster, packet.from);
  const target = podAt(cluster, packet.to);
  // A pod address without a known pod may be that of a new pod, which any policy may select.
  const isClosed = (direction: "Ingress" | "Egress", address: string): boolean =>
    address.startsWith("10.1.") && cluster.policies.some((policy) => covers(policy, direction));
  if (source === undefined && isClosed("Egress", packet.from)) return false;
  if (target === undefined && isClosed("Ingress", packet.to)) return false;
  if (source !== undefined && source === target) return true;
  // An add-on can be a policy's peer, but no policy applies to it.
  const isBound = (pod: Pod | undefined): pod is Pod => pod !== undefined && cluster.pods.includes(pod);
  return (
    (!isBound(source) || isAllowed("Egress", source, { cluster, packet, other: target })) &&
    (!isBound(target) || isAllowed("Ingress", target, { cluster, packet, other: source }))
  );
}

type Case = { readonly cluster: Cluster; readonly packet: Packet; readonly other: Pod | undefined };

function podAt({ pods, services, slices }: Cluster, address: string): Pod | undefined {
  if (services[0] !== undefined && slices[0]?.endpoints[0]?.addresses[0] === address)
    return { metadata: services[0].metadata, status: { podIP: address } };
  return pods.find(({ status, spec }) => status?.podIP === address && spec?.hostNetwork !== true);
}

/** "If this field is not specified, it will default based on the existence of ingress or egress rules" */
function covers({ spec }: NetworkPolicy, direction: "Ingress" | "Egress"): boolean {
  return spec?.policyTypes?.includes(direction) ?? (direction === "Ingress" || (spec?.egress ?? []).length > 0);
}

function isAllowed(direction: "Ingress" | "Egress", pod: Pod, about: Case): boolean {
  const applying = about.cluster.policies.filter(
    ({ metadata, spec }) =>
      metadata.namespace === pod.metadata?.namespace &&
      selectorMatches(selectorOf(spec?.podSelector), pod.metadata?.labels) &&
      covers({ metadata, spec }, direction),
  );
  if (applying.length === 0) return true;
  return applying.some(({ metadata, spec }) => {
    const rules =
      direction === "Ingress"
        ? (spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }))
        : (spec?.egress ?? []).map(({ to, ports }) => ({ peers: to, ports }));
    const otherAddress = direction === "Ingress" ? about.packet.from : about.packet.to;
    return rules.some(
      ({ peers = [], ports = [] }) =>
        (peers.length === 0 || peers.some((peer) => isPeer(peer, metadata.namespace ?? "", otherAddress, about))) &&
        (ports.length === 0 || ports.some((port) => isPort(port, about))),
    );
  });
}

function isPeer(peer: NetworkPolicyPeer, ownNamespace: string, address: string, { cluster, other }: Case): boolean {
  if (peer.ipBlock !== undefined)
    return isWithin(address, peer.ipBlock.cidr) && !(peer.ipBlock.except ?? []).some((cidr) => isWithin(address, cidr));
  if (other === undefined) return false;
  const namespace = cluster.namespaces.find(({ metadata }) => metadata?.name === other.metadata?.namespace);
  const isInNamespace =
    peer.namespaceSelector === undefined
      ? other.metadata?.namespace === ownNamespace
      : namespace !== undefined && selectorMatches(selectorOf(peer.namespaceSelector), namespace.metadata?.labels);
  return isInNamespace && selectorMatches(selectorOf(peer.podSelector ?? {}), other.metadata?.labels);
}

function isPort({ protocol, port, endPort }: NetworkPolicyPort, { cluster, packet }: Case): boolean {
  if ((protocol ?? "TCP").toLowerCase() !== packet.protocol) return false;
  if (port === undefined) return true;
  if (typeof port === "number") {
    const isIn = (number: number): boolean => port <= number && number <= (endPort ?? port);
    return isIn(packet.port) || isIn(packet.asked);
  }
  const ports = podAt(cluster, packet.to)?.spec?.containers.flatMap((container) => container.ports ?? []) ?? [];
  const named = ports.find((one) => one.name === port && (one.protocol ?? "TCP") === (protocol ?? "TCP"));
  return named?.containerPort === packet.port;
}

function isWithin(address: string, cidr: string): boolean {
  const bits = (text: string): string =>
    text
      .split(".")
      .map((part) => Number(part).toString(2).padStart(8, "0"))
      .join("");
  const [network = "", length = ""] = cidr.split("/");
  return bits(address).slice(0, Number(length)) === bits(network).slice(0, Number(length));
}
