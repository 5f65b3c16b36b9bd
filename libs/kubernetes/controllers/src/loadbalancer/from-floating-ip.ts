// Assigns the control planes' floating IP. Like a node's address it is shared, so each of its ports belongs to one Service. The
// exception are ports 80 and 443, on which the ingress controller also serves Gateways, by their hostnames.
import { keyOf, loadBalancerSourceRangesOf, type Service } from "@keelson/api";
import { type Assignment, familiesOf } from "./assignment.ts";
import { portsOf } from "./from-nodes.ts";

export type FloatingInput = {
  readonly address: string;
  /** Ports of the nodes' own processes. */
  readonly reservedPorts: readonly number[];
  /** Services of any type that have external IPs. */
  readonly withExternalIps: readonly Service[];
};

const ingressService = "kube-system/ingress";
/** The names that the ingress controller gives these ports in a Gateway's Service. */
const sharedPorts: Readonly<Record<string, string>> = { "80/TCP": "http-80", "443/TCP": "https-443" };

/** Returns whether the ingress controller has made the Service for a Gateway. */
export function isOfGateway({ metadata }: Service): boolean {
  return metadata.annotations?.["keelson.dev/gateway-labels"] !== undefined;
}

/** `services`: those that want the address, oldest first. */
export function assignFloatingIp(services: readonly Service[], input: FloatingInput): ReadonlyMap<Service, Assignment> {
  const { address, reservedPorts } = input;
  const owners = new Map<string, Service>();
  const claim = (service: Service): void => {
    for (const port of portsOf(service)) if (!owners.has(port)) owners.set(port, service);
  };
  for (const service of input.withExternalIps)
    if (service.spec?.externalIPs?.includes(address) === true) claim(service);
  const problemOf = (service: Service): string | undefined => {
    const reserved = service.spec?.ports?.find(({ port }) => reservedPorts.includes(port));
    if (reserved !== undefined) return `port ${reserved.port} is reserved for the nodes' own processes`;
    if (!familiesOf(service).includes(4)) return "the floating IP is an IPv4 address";
    if (service.spec?.externalTrafficPolicy === "Local")
      return "externalTrafficPolicy is Local, and the floating IP does not follow the pods";
    for (const port of portsOf(service)) {
      const owner = owners.get(port) ?? service;
      if (owner !== service && !mayShare(service, owner, port))
        return `port ${port} of the floating IP is used by Service ${keyOf(owner)}`;
    }
    return undefined;
  };
  const assign = (service: Service): Assignment => {
    const problem = problemOf(service);
    if (problem === undefined) claim(service);
    return { addresses: problem === undefined ? [address] : [], problem };
  };
  return new Map(services.map((service) => [service, assign(service)]));
}

/**
 * The proxies send a contested port to the oldest Service, which must be the ingress controller's. They then apply none of the
 * other Service's source ranges, so one that has any must not share.
 */
function mayShare(service: Service, owner: Service, port: string): boolean {
  return (
    keyOf(owner) === ingressService &&
    (owner.metadata.creationTimestamp ?? "") < (service.metadata.creationTimestamp ?? "") &&
    isOfGateway(service) &&
    service.spec?.ports?.some(({ name }) => name !== undefined && name === sharedPorts[port]) === true &&
    loadBalancerSourceRangesOf(service).length === 0
  );
}
