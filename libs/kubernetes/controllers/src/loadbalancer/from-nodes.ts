// Assigns the nodes' own addresses. All Services share them, so a port on an address belongs to one Service: to one
// that names the address as an external IP, or else to the oldest.
import {
  type EndpointSlice,
  ipFamily,
  keyOf,
  localTrafficNodes,
  type Node,
  type Service,
  specialRangeOf,
  takesLoadBalancerTraffic,
} from "@keelson/api";
import { loadBalancerNodesMax } from "../limits.ts";
import { type Assignment, familiesOf } from "./assignment.ts";
import { requestedBy } from "./from-pool.ts";

export type NodesInput = {
  readonly nodes: readonly Node[];
  /** Ports of the nodes' own processes. */
  readonly reservedPorts: readonly number[];
  /** Services of any type that have external IPs. */
  readonly withExternalIps: readonly Service[];
  readonly slicesOf: (service: Service) => readonly EndpointSlice[];
};

/** `services`: oldest first. */
export function assignFromNodes(services: readonly Service[], input: NodesInput): ReadonlyMap<Service, Assignment> {
  const nodes = input.nodes.filter(takesLoadBalancerTraffic);
  const owners = new Map<string, string>();
  const claim = (service: Service, addresses: readonly string[]): void => {
    for (const address of addresses)
      for (const port of portsOf(service)) owners.set(`${address} ${port}`, keyOf(service));
  };
  for (const service of input.withExternalIps) claim(service, service.spec?.externalIPs ?? []);
  const assign = (service: Service): Assignment => {
    const offered = offeredTo(service, nodes, input);
    if (offered.problem !== undefined) return offered;
    const conflictOn = (address: string): string | undefined =>
      portsOf(service).flatMap((port) => {
        const owner = owners.get(`${address} ${port}`) ?? keyOf(service);
        return owner === keyOf(service) ? [] : [`port ${port} of the nodes is used by Service ${owner}`];
      })[0];
    const addresses = offered.addresses.filter((one) => conflictOn(one) === undefined).slice(0, loadBalancerNodesMax);
    claim(service, addresses);
    return { addresses, problem: addresses.length > 0 ? undefined : conflictOn(offered.addresses[0] ?? "") };
  };
  return new Map(services.map((service) => [service, assign(service)]));
}

/** The addresses that could serve the Service if no other wanted its ports. */
function offeredTo(service: Service, nodes: readonly Node[], input: NodesInput): Assignment {
  const none = (problem: string): Assignment => ({ addresses: [], problem });
  const reserved = service.spec?.ports?.find(({ port }) => input.reservedPorts.includes(port));
  if (reserved !== undefined) return none(`port ${reserved.port} is reserved for the nodes' own processes`);
  const local = localTrafficNodes(service, input.slicesOf(service));
  const serving = nodes.filter(({ metadata }) => local?.has(metadata.name ?? "") !== false);
  if (nodes.length === 0) return none("no node is ready to take load balancer traffic");
  if (serving.length === 0) return none("externalTrafficPolicy is Local, and no eligible node has a ready endpoint");
  const addresses = serving.flatMap((node) => familiesOf(service).flatMap((family) => addressOf(node, family) ?? []));
  if (addresses.length === 0) return none("no node has an address that clients can reach; simulated nodes have none");
  const request = requestedBy(service);
  if (request === undefined) return { addresses };
  if (addresses.includes(request)) return { addresses: [request] };
  return none(`spec.loadBalancerIP ${request} is not the address of an eligible node`);
}

/** An external address may be translated before it reaches the node, where the proxy's rules would not match it. */
function addressOf({ status }: Node, family: 4 | 6): string | undefined {
  return status?.addresses?.find(
    ({ type, address }) =>
      type === "InternalIP" && ipFamily(address) === family && specialRangeOf(address) === undefined,
  )?.address;
}

/** Such as `80/TCP`. */
export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => `${port}/${protocol}`);
}
