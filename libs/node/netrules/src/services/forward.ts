// A forward is one Service port as this node proxies it: its addresses and its endpoints. All proxy modes work from
// this. Addresses, ports and names are validated here, so that no user-supplied text reaches the packet filter
// unchecked.
import {
  type EndpointSlice,
  loadBalancerSourceRangesOf,
  type Service,
  type ServicePort,
  specialRangeOf,
} from "@keelson/api";
import { addressesOf, coversAddress, prefixesOf, readAddress, type Family } from "./addresses.ts";
import { chooseEndpoints, isPort, type Endpoint, type ThisNode } from "./endpoints.ts";
import { protocolOf, type Protocol } from "./protocol.ts";

/** One port of one Service in one address family. */
export type Forward = {
  /** `namespace/name:port`; the port's name may be empty. */
  readonly name: string;
  readonly family: Family;
  readonly protocol: Protocol;
  readonly port: number;
  readonly clusterIp: string;
  /** The Service's external IPs and load balancer IPs. */
  readonly externalIps: readonly string[];
  /** `loadBalancerSourceRanges` or its annotation: address → the client prefixes that may use it. */
  readonly sourceRanges: ReadonlyMap<string, readonly string[]>;
  readonly nodePort: number | undefined;
  /** The timeout of ClientIP session affinity; undefined without affinity. */
  readonly affinitySeconds: number | undefined;
  /** Endpoints on any node. */
  readonly everywhere: readonly Endpoint[];
  /** Endpoints on this node. */
  readonly here: readonly Endpoint[];
  /** Set if those are all terminating. */
  readonly isDrainingHere?: true;
  /** `internalTrafficPolicy: Local`: traffic to `clusterIp` stays on this node. */
  readonly isInternalLocal: boolean;
  /** `externalTrafficPolicy: Local`: external traffic stays on this node and keeps its source address. */
  readonly isExternalLocal: boolean;
  /** `healthCheckNodePort`, where load balancers check whether this node has endpoints. */
  readonly healthCheckPort: number | undefined;
};

const affinityDefaultSeconds = 10_800;

/** The forwards of a Service; none if it is headless, of type ExternalName, or has no cluster IP yet. */
export function forwardsOf(service: Service, slices: readonly EndpointSlice[], node: ThisNode): readonly Forward[] {
  const { spec, metadata } = service;
  if (spec === undefined || spec.type === "ExternalName") return [];
  const name = `${metadata.namespace ?? ""}/${metadata.name ?? ""}`;
  return [...new Set([spec.clusterIP, ...(spec.clusterIPs ?? [])])].flatMap((ip) => {
    const clusterIp = readAddress(ip ?? "");
    if (clusterIp === undefined) return [];
    return (spec.ports ?? []).flatMap((port) => {
      const protocol = protocolOf(port.protocol);
      const portName = `${name}:${port.name ?? ""}`;
      if (protocol === undefined || !isPort(port.port) || !/^[a-z0-9./:-]+$/.test(portName)) return [];
      const place = {
        slices,
        node,
        name: portName,
        clusterIp: clusterIp.text,
        family: clusterIp.family,
        port,
        protocol,
      };
      return [forwardOf(service, place)];
    });
  });
}

type Place = Pick<Forward, "clusterIp" | "family" | "name" | "protocol"> & {
  readonly slices: readonly EndpointSlice[];
  readonly node: ThisNode;
  readonly port: ServicePort;
};

function forwardOf(service: Service, place: Place): Forward {
  const { spec = {}, status } = service;
  const { slices, node, name, clusterIp, family, port, protocol } = place;
  const checkPort = spec.healthCheckNodePort;
  const isExternalLocal = spec.externalTrafficPolicy === "Local";
  const isLoadBalancer = spec.type === "LoadBalancer";
  // With `ipMode: Proxy`, traffic must go through the load balancer and is not short-circuited.
  const ingress = (status?.loadBalancer?.ingress ?? []).filter(({ ipMode }) => ipMode !== "Proxy");
  const balancerIps = isLoadBalancer
    ? usableExternal(
        ingress.map(({ ip }) => ip),
        family,
      )
    : [];
  const ranges = loadBalancerSourceRangesOf(service);
  const allowed = prefixesOf(ranges, family);
  // On the node that holds an address, the node's own connections to it come from that address.
  const admitsNode =
    allowed.length > 0 && addressesOf(node.addresses ?? [], family).some((own) => coversAddress(allowed, own, family));
  const allowedAt = (ip: string): readonly string[] =>
    admitsNode ? prefixesOf([...allowed, `${ip}/${family === 4 ? 32 : 128}`], family) : allowed;
  return {
    name,
    family,
    protocol,
    port: port.port,
    clusterIp,
    externalIps: [...new Set([...usableExternal(spec.externalIPs ?? [], family), ...balancerIps])],
    sourceRanges: new Map(ranges.length === 0 ? [] : balancerIps.map((ip) => [ip, allowedAt(ip)])),
    nodePort: (isLoadBalancer || spec.type === "NodePort") && isPort(port.nodePort) ? port.nodePort : undefined,
    affinitySeconds:
      spec.sessionAffinity === "ClientIP"
        ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? affinityDefaultSeconds)
        : undefined,
    ...chooseEndpoints(slices, { family, portName: port.name ?? "", protocol, node }),
    isInternalLocal: spec.internalTrafficPolicy === "Local",
    isExternalLocal,
    healthCheckPort: isLoadBalancer && isExternalLocal && isPort(checkPort) ? checkPort : undefined,
  };
}

/** A rule for a loopback, unspecified or link-local address would capture the node's own traffic. */
function usableExternal(texts: readonly (string | undefined)[], family: Family): readonly string[] {
  return addressesOf(texts, family).filter((address) => specialRangeOf(address) === undefined);
}
