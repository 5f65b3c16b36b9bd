// What differs between the IPv4 and IPv6 commands, the names and marks that other programs on the node can see, and the
// masquerading options.
import { prefixesOf, type Family } from "../addresses.ts";
import type { Protocol } from "../protocol.ts";

/** The proxy's table, one per address family. No other program may use it. */
export const serviceTable = "keelson-proxy";

/** Marks a packet for masquerading. Other programs expect kube-proxy to use this bit. */
export const masqueradeMark = "0x4000";

export type Dialect = {
  readonly family: Family;
  /** The table's family, which is also the keyword for the IP header. */
  readonly ip: "ip" | "ip6";
  readonly address: "ipv4_addr" | "ipv6_addr";
  readonly loopback: string;
};

export const dialects: Readonly<Record<Family, Dialect>> = {
  4: { family: 4, ip: "ip", address: "ipv4_addr", loopback: "127.0.0.0/8" },
  6: { family: 6, ip: "ip6", address: "ipv6_addr", loopback: "::1" },
};

/** Numbers, because nft reads /etc/protocols for every name. */
export const protocolNumbers: Readonly<Record<Protocol, number>> = { TCP: 6, UDP: 17, SCTP: 132 };

export type RuleOptions = {
  /** The cluster's pod CIDRs. Traffic to a cluster IP from anywhere else is masqueraded; if empty, none is. */
  readonly clusterCidrs: readonly string[];
  /** Masquerade all traffic to cluster IPs. */
  readonly masqueradeAll: boolean;
  /** Node ports are served on the node's addresses within these CIDRs; undefined means all but loopback. */
  readonly nodePortCidrs: readonly string[] | undefined;
};

/** The options for one address family, with prefixes in the form that the packet filter accepts. */
export function optionsOf({ clusterCidrs, masqueradeAll, nodePortCidrs }: RuleOptions, family: Family): RuleOptions {
  return {
    clusterCidrs: prefixesOf(clusterCidrs, family),
    masqueradeAll,
    nodePortCidrs: nodePortCidrs === undefined ? undefined : prefixesOf(nodePortCidrs, family),
  };
}

export const markForMasquerade = `meta mark set meta mark | ${masqueradeMark}`;
