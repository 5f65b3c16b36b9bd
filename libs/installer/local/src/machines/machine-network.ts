// The addresses of a cluster whose nodes are network namespaces on one machine. Several clusters can run side by side,
// so each has an index from which all its addresses are derived. Pure.

import { canonicalAddress, parseCidr } from "@keelson/api";

export type IpFamilyName = "IPv4" | "IPv6";

/** A cluster's addresses of one IP family. */
export type FamilyNetwork = {
  readonly family: IpFamilyName;
  /** The machine's own address on the bridge. */
  readonly gateway: string;
  readonly nodeCidr: string;
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** Of the Service `kubernetes`, if this family is the primary one. */
  readonly apiServiceAddress: string;
  readonly dnsAddress: string;
  /** Addresses on the bridge for LoadBalancer Services, above those of the nodes. */
  readonly loadBalancerRange: string;
  /** Nodes are counted from 1. */
  readonly nodeAddress: (node: number) => string;
  readonly podCidrOf: (node: number) => string;
};

/** Every cluster has IPv4 addresses, over which its components talk to each other. */
export type MachineNetwork = FamilyNetwork & {
  /** The link that joins the machine and its nodes. */
  readonly bridge: string;
  /** The LoadBalancer addresses that the local cloud provider gives out. */
  readonly cloudLoadBalancerRange: string;
  /** Undefined unless the cluster is dual-stack. */
  readonly ipv6: FamilyNetwork | undefined;
  /** The primary family first. */
  readonly families: readonly [FamilyNetwork, ...FamilyNetwork[]];
};

/** How many clusters fit on one machine. */
export const machineNetworksMax = 32;

/** The network of cluster number `index`, counted from 0. */
export function machineNetwork(index: number, names: readonly IpFamilyName[] = ["IPv4"]): MachineNetwork {
  const ipv4 = ipv4Network(index);
  const ipv6 = names.includes("IPv6") ? ipv6Network(index) : undefined;
  const families: MachineNetwork["families"] =
    ipv6 === undefined ? [ipv4] : names[0] === "IPv6" ? [ipv6, ipv4] : [ipv4, ipv6];
  const cloudLoadBalancerRange = `172.30.${index}.220-172.30.${index}.254`;
  return {
    ...ipv4,
    bridge: `keelson${index}`,
    cloudLoadBalancerRange,
    ipv6,
    families,
  };
}

/** One value for each family, as flags take them: the primary one first, separated by a comma. */
export function perFamily({ families }: MachineNetwork, pick: (network: FamilyNetwork) => string): string {
  return families.map(pick).join(",");
}

function ipv4Network(index: number): FamilyNetwork {
  const pods = `10.${244 - index}`;
  const services = `10.${96 + index}`;
  const nodes = `172.30.${index}`;
  return {
    family: "IPv4",
    gateway: `${nodes}.1`,
    nodeCidr: `${nodes}.0/24`,
    podCidr: `${pods}.0.0/16`,
    serviceCidr: `${services}.0.0/16`,
    apiServiceAddress: `${services}.0.1`,
    dnsAddress: `${services}.0.10`,
    loadBalancerRange: `${nodes}.100-${nodes}.219`,
    nodeAddress: (node) => `${nodes}.${10 + node}`,
    podCidrOf: (node) => `${pods}.${node}.0/24`,
  };
}

/** Unique local addresses whose digits repeat those of the IPv4 addresses. */
function ipv6Network(index: number): FamilyNetwork {
  const pods = `fd00:10:${244 - index}`;
  const services = `fd00:10:${96 + index}`;
  const onBridge = (host: number): string => canonicalAddress(`fd00:172:30:${index}::${host}`);
  return {
    family: "IPv6",
    gateway: onBridge(1),
    nodeCidr: `${onBridge(0)}/64`,
    podCidr: `${pods}::/48`,
    serviceCidr: `${services}::/112`,
    apiServiceAddress: `${services}::1`,
    dnsAddress: `${services}::a`,
    loadBalancerRange: `${onBridge(1000)}-${onBridge(1999)}`,
    nodeAddress: (node) => onBridge(10 + node),
    podCidrOf: (node) => `${pods}:${node}::/64`,
  };
}

/** True when two ranges share an address; a bare address is a range of one. */
export function rangesOverlap(a: string, b: string): boolean {
  const [one, other] = [a, b].map((text) =>
    parseCidr(text.includes("/") ? text : `${text}/${text.includes(":") ? 128 : 32}`),
  );
  return one !== undefined && one.family === other?.family && one.first <= other.last && other.first <= one.last;
}

/** The first cluster index whose ranges overlap none in use; undefined when there is none. */
export function freeNetwork(inUse: readonly string[], names?: readonly IpFamilyName[]): number | undefined {
  for (let index = 0; index < machineNetworksMax; index++) {
    const { families } = machineNetwork(index, names);
    const ranges = families.flatMap(({ nodeCidr, podCidr, serviceCidr }) => [nodeCidr, podCidr, serviceCidr]);
    if (ranges.every((range) => !inUse.some((used) => rangesOverlap(range, used)))) return index;
  }
  return undefined;
}
