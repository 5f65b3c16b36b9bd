// The addresses of a cluster whose nodes are network namespaces on one machine. Several clusters can run side by side,
// so each has an index from which all its addresses are derived. Pure.

export type MachineNetwork = {
  /** The link that joins the machine and its nodes. */
  readonly bridge: string;
  /** The machine's own address on it. */
  readonly gateway: string;
  readonly nodeCidr: string;
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** Of the Service `kubernetes`. */
  readonly apiServiceAddress: string;
  readonly dnsAddress: string;
  /** Addresses on the bridge for LoadBalancer Services, above those of the nodes. */
  readonly loadBalancerRange: string;
  /** Those that the local cloud provider gives out. */
  readonly cloudLoadBalancerRange: string;
  /** Nodes are counted from 1. */
  readonly nodeAddress: (node: number) => string;
  readonly podCidrOf: (node: number) => string;
};

/** How many clusters fit on one machine. */
export const machineNetworksMax = 32;

/** The network of cluster number `index`, counted from 0. */
export function machineNetwork(index: number): MachineNetwork {
  const pods = `10.${244 - index}`;
  const services = `10.${96 + index}`;
  const nodes = `172.30.${index}`;
  return {
    bridge: `keelson${index}`,
    gateway: `${nodes}.1`,
    nodeCidr: `${nodes}.0/24`,
    podCidr: `${pods}.0.0/16`,
    serviceCidr: `${services}.0.0/16`,
    apiServiceAddress: `${services}.0.1`,
    dnsAddress: `${services}.0.10`,
    loadBalancerRange: `${nodes}.100-${nodes}.219`,
    cloudLoadBalancerRange: `${nodes}.220-${nodes}.254`,
    nodeAddress: (node) => `${nodes}.${10 + node}`,
    podCidrOf: (node) => `${pods}.${node}.0/24`,
  };
}

/** True when two IPv4 ranges share an address; a bare address is a range of one. */
export function rangesOverlap(a: string, b: string): boolean {
  const [first, second] = [rangeOf(a), rangeOf(b)];
  if (first === undefined || second === undefined) return false;
  const shift = 32 - Math.min(first.length, second.length);
  return shift === 32 || first.address >>> shift === second.address >>> shift;
}

function rangeOf(text: string): { readonly address: number; readonly length: number } | undefined {
  const match = /^(\d+)\.(\d+)\.(\d+)\.(\d+)(?:\/(\d+))?$/.exec(text);
  if (match === null) return undefined;
  const address = match.slice(1, 5).reduce((sum, part) => sum * 256 + Number(part), 0);
  return { address, length: Number(match[5] ?? 32) };
}

/** The first cluster index whose ranges overlap none in use; undefined when there is none. */
export function freeNetwork(inUse: readonly string[]): number | undefined {
  for (let index = 0; index < machineNetworksMax; index++) {
    const { nodeCidr, podCidr, serviceCidr } = machineNetwork(index);
    const isFree = [nodeCidr, podCidr, serviceCidr].every((range) => !inUse.some((used) => rangesOverlap(range, used)));
    if (isFree) return index;
  }
  return undefined;
}
