// The nftables table for one node's pods and one IP family: NetworkPolicy enforcement, and masquerading of traffic that leaves the
// cluster.
//
// For a packet between two nodes, the sender's node enforces egress policies and the receiver's node ingress policies.
// The two directions are separate base chains on the forward hook, because "accept" ends only its own chain. Both see
// packets after Service DNAT. Traffic between a node and its own pods is not forwarded, so policies never apply to it.
//
// While any policy covers a direction, an address of this node's pod CIDR is closed in that direction until its pod is
// known. A new pod therefore cannot send or receive before its policies are in place.
import { addressesOf } from "../services/addresses.ts";
import { type Dialect, dialects } from "../services/nft/dialect.ts";
import type { NftChain, NftTable } from "./nft-table.ts";
import type { PolicyPod } from "./policy-pod.ts";
import { addOnSet, isInGroup, portSet, type Direction, type PolicyRules } from "./policy-rules.ts";
import { formatRange, mergeRanges, rangesOfCidrs } from "./ranges.ts";

export type PodNetworkView = {
  readonly nodeName: string;
  /** This node's pod CIDR. Its family is that of the table, and must be that of `policies` and `pods`. */
  readonly podCidr: string;
  /** Traffic to these CIDRs is not masqueraded. */
  readonly clusterCidrs: readonly string[];
  readonly policies: readonly PolicyRules[];
  /** The pods of the whole cluster, one per address, and its add-ons. */
  readonly pods: readonly PolicyPod[];
  /** Addresses of this node's pods that are missing from `pods` and that no policy can select. */
  readonly unselected?: readonly string[];
  /** The only link through which packets may go to, or come from, the pods of other nodes. */
  readonly encryptedLink?: string | undefined;
  /** The VXLAN network, which only its endpoints may send to. They are the nodes' addresses of the table's family. */
  readonly overlay?: Overlay | undefined;
};

type Overlay = { readonly port: number; readonly id: number; readonly endpoints: readonly string[] };

const multicast = ["224.0.0.0/4", "ff00::/8"];

/** The whole table for a state of the cluster. */
export function podTable(view: PodNetworkView): NftTable {
  const { nodeName, podCidr, clusterCidrs, policies, pods, unselected = [] } = view;
  const table = new TableDraft(dialects[podCidr.includes(":") ? 6 : 4]);
  const { family, ip, address: type } = table.dialect;
  const addressType = `type ${type};`;
  table.set("inside", `${addressType} flags interval;`);
  const inside = mergeRanges(rangesOfCidrs([...clusterCidrs, podCidr, ...multicast], family));
  for (const range of inside) table.add("inside", formatRange(range, family));
  table.chains.set("way-out", {
    hook: "type nat hook postrouting priority srcnat; policy accept;",
    rules: [`${ip} saddr ${podCidr} ${ip} daddr != @inside masquerade fully-random`],
  });
  // Anti-spoofing: policies match on addresses, so a pod must not use another pod's.
  table.chains.set("borrowed", {
    hook: "type filter hook prerouting priority raw; policy accept;",
    rules: [`iifname "veth*" fib saddr . iif oif missing counter drop`],
  });
  if (view.encryptedLink !== undefined) addClearTextChains(table, view, view.encryptedLink);
  if (view.overlay !== undefined) addOverlayChains(table, view.overlay);
  if (policies.length === 0) return table;
  const local = pods.filter((pod) => pod.nodeName === nodeName);
  const active = policies
    .map((policy) => ({ policy, selected: local.filter((pod) => isInGroup(policy.selected, pod)) }))
    .filter(({ selected }) => selected.length > 0);
  table.set("known", addressType);
  for (const address of [...local.map((pod) => pod.address), ...unselected]) table.add("known", address);
  table.set("self", `type ${type} . ${type};`);
  table.set(addOnSet, addressType);
  for (const { address, isAddOn } of pods) if (isAddOn) table.add(addOnSet, address);
  for (const { policy, selected } of active) {
    table.set(policy.name, addressType);
    for (const { address } of selected) {
      table.add(policy.name, address);
      table.add("self", `${address} . ${address}`);
    }
    addPeers(table, policy, pods);
    table.chains.set(policy.name, { rules: policy.rules });
  }
  for (const direction of ["egress", "ingress"] as const) {
    if (policies.every((policy) => policy.direction !== direction)) continue;
    const own = active.filter(({ policy }) => policy.direction === direction);
    const isolated = `isolated/${direction}`;
    table.set(isolated, addressType);
    for (const { selected } of own) for (const { address } of selected) table.add(isolated, address);
    const names = own.map(({ policy }) => policy.name);
    table.chains.set(direction, directionChain(direction, { ip, podCidr, policies: names }));
  }
  return table;
}

/** A VXLAN packet carries any source address that its sender likes, and policies would believe it. */
function addOverlayChains(table: TableDraft, { port, id, endpoints }: Overlay): void {
  const { family, ip, address } = table.dialect;
  table.set("nodes", `type ${address};`);
  for (const endpoint of addressesOf(endpoints, family)) table.add("nodes", endpoint);
  // The identifier follows 64 bits of UDP header and 32 of VXLAN flags. Other networks on the same port are not ours to filter.
  const overlay = `udp dport ${port} @th,96,24 ${id}`;
  table.chains.set("overlay-in", {
    hook: "type filter hook input priority filter; policy accept;",
    rules: [`${overlay} ${ip} saddr != @nodes counter drop`, `${overlay} ${ip} daddr != @nodes counter drop`],
  });
  // What a pod sends, or a Service forwards, is masqueraded, and would arrive with this node's address.
  table.chains.set("overlay-through", {
    hook: "type filter hook forward priority filter; policy accept;",
    rules: ['iifname "veth*"', "ct status dnat"].map((way) => `${overlay} ${ip} daddr @nodes ${way} counter drop`),
  });
}

/** Routes are not enough: they vanish with their link, and the default route would then take the packets. */
function addClearTextChains(table: TableDraft, { podCidr, clusterCidrs }: PodNetworkView, link: string): void {
  const { family, ip, address } = table.dialect;
  table.set("pods", `type ${address}; flags interval;`);
  for (const range of mergeRanges(rangesOfCidrs([...clusterCidrs, podCidr], family)))
    table.add("pods", formatRange(range, family));
  table.chains.set("clear-text-out", {
    hook: "type filter hook postrouting priority filter; policy accept;",
    rules: [`${ip} daddr @pods ${ip} daddr != ${podCidr} oifname != "${link}" counter drop`],
  });
  table.chains.set("clear-text-in", {
    hook: "type filter hook prerouting priority raw; policy accept;",
    rules: [
      ...[link, "veth*", "lo"].map((name) => `iifname "${name}" accept`),
      `${ip} saddr @pods counter drop`,
      `${ip} daddr @pods counter drop`,
    ],
  });
}

/** The base chain of one direction. Traffic of an isolated or unknown pod is dropped unless one of its policies accepts it. */
function directionChain(
  direction: Direction,
  { ip, podCidr, policies }: { readonly ip: string; readonly podCidr: string; readonly policies: readonly string[] },
): NftChain {
  const own = `${ip} ${direction === "ingress" ? "daddr" : "saddr"}`;
  return {
    hook: `type filter hook forward priority filter${direction === "ingress" ? " + 1" : ""}; policy accept;`,
    rules: [
      "ct state established,related accept",
      `${own} != @isolated/${direction} ${own} != ${podCidr} accept`,
      `${own} != @isolated/${direction} ${own} @known accept`,
      `${ip} saddr . ${ip} daddr @self accept`,
      ...policies.map((policy) => `${own} @${policy} jump ${policy}`),
      "counter drop",
    ],
  };
}

function addPeers(table: TableDraft, policy: PolicyRules, pods: readonly PolicyPod[]): void {
  for (const [set, groups] of policy.peers) {
    table.set(set, `type ${table.dialect.address};`);
    for (const pod of pods) if (groups.some((group) => isInGroup(group, pod))) table.add(set, pod.address);
  }
  for (const portName of policy.portNames) {
    const set = portSet(portName);
    table.set(set, `type ${table.dialect.address} . inet_service;`);
    for (const { address, ports } of pods) {
      const port = ports.get(portName);
      if (port !== undefined) table.add(set, `${address} . ${port}`);
    }
  }
}

class TableDraft implements NftTable {
  readonly sets = new Map<string, string>();
  readonly elements = new Map<string, Set<string>>();
  readonly chains = new Map<string, NftChain>();
  readonly dialect: Dialect;

  constructor(dialect: Dialect) {
    this.dialect = dialect;
  }

  set(name: string, type: string): void {
    this.sets.set(name, type);
    if (!this.elements.has(name)) this.elements.set(name, new Set());
  }

  add(set: string, element: string): void {
    this.elements.get(set)?.add(element);
  }
}
