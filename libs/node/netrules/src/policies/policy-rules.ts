// Compiles one direction of a NetworkPolicy into the pods it selects, its peers and its nftables rules. Rules refer to
// sets, so adding or removing a pod changes set elements and never a rule. The semantics are those of the NetworkPolicy
// API documentation.
import {
  portNameProblems,
  selectorMatches,
  selectorOf,
  type IntOrString,
  type Namespace,
  type NetworkPolicy,
  type NetworkPolicyPeer,
  type NetworkPolicyPort,
  type Selector,
} from "@keelson/api";
import type { Family } from "../services/addresses.ts";
import { dialects } from "../services/nft/dialect.ts";
import { nameCharactersMax } from "./limits.ts";
import type { PolicyPod } from "./policy-pod.ts";
import { formatRange, mergeRanges, type Range, rangesOfCidrs, without } from "./ranges.ts";

export type Direction = "ingress" | "egress";

/** The pods that match a label selector within some namespaces. */
export type PodGroup = { readonly namespaces: ReadonlySet<string>; readonly selector: Selector };

export type PolicyRules = {
  readonly direction: Direction;
  /** The name of its chain, and of the set of pods that it selects. */
  readonly name: string;
  readonly selected: PodGroup;
  /** Sets of peers by name. */
  readonly peers: ReadonlyMap<string, readonly PodGroup[]>;
  /** Port names that the rules ask for, as in `PolicyPod.ports`. */
  readonly portNames: ReadonlySet<string>;
  /** Accept rules. A packet that reaches the end of the chain is not allowed by this policy. */
  readonly rules: readonly string[];
};

/** An ingress or egress rule, with `from` and `to` in one form. */
type PolicyRule = {
  readonly peers: readonly NetworkPolicyPeer[];
  readonly ports: readonly NetworkPolicyPort[];
};

const protocols: ReadonlySet<string> = new Set(["tcp", "udp", "sctp"]);

export function isInGroup({ namespaces, selector }: PodGroup, pod: PolicyPod): boolean {
  return namespaces.has(pod.namespace) && selectorMatches(selector, pod.labels);
}

/** Compiles a policy into one entry for each direction that it covers, for the table of one family. */
export function rulesOfPolicy(
  policy: NetworkPolicy,
  namespaces: readonly Namespace[],
  family: Family = 4,
): readonly PolicyRules[] {
  const { ingress = [], egress = [], podSelector, policyTypes } = policy.spec ?? {};
  const types = policyTypes ?? (egress.length > 0 ? ["Ingress", "Egress"] : ["Ingress"]);
  const spoken: PolicyRules[] = [];
  const add = (direction: Direction, rules: readonly PolicyRule[]): void => {
    const namespace = policy.metadata.namespace ?? "";
    const readable = `${direction}/${namespace}/${policy.metadata.name ?? ""}`;
    const name =
      readable.length > nameCharactersMax ? `${direction}/${namespace}/${policy.metadata.uid ?? ""}` : readable;
    const selected = { namespaces: new Set([namespace]), selector: selectorOf(podSelector ?? {}) };
    spoken.push({ direction, name, selected, ...compile(rules, { direction, name, namespace, namespaces, family }) });
  };
  if (types.includes("Ingress"))
    add(
      "ingress",
      ingress.map(({ from = [], ports = [] }) => ({ peers: from, ports })),
    );
  if (types.includes("Egress"))
    add(
      "egress",
      egress.map(({ to = [], ports = [] }) => ({ peers: to, ports })),
    );
  return spoken;
}

type Place = {
  readonly family: Family;
  readonly direction: Direction;
  readonly name: string;
  readonly namespace: string;
  readonly namespaces: readonly Namespace[];
};

function compile(rules: readonly PolicyRule[], place: Place): Pick<PolicyRules, "peers" | "portNames" | "rules"> {
  const peers = new Map<string, readonly PodGroup[]>();
  const portNames = new Set<string>();
  const texts: string[] = [];
  for (const [index, rule] of rules.entries()) {
    const other = `${dialects[place.family].ip} ${place.direction === "ingress" ? "saddr" : "daddr"}`;
    const who: string[] = rule.peers.length === 0 ? [""] : [];
    const groups = rule.peers.flatMap((peer) => podGroupOf(peer, place));
    const blocks = mergeRanges(rule.peers.flatMap((peer) => blockRanges(peer, place.family)));
    if (groups.length > 0) {
      const set = `${place.name}/${index}`;
      peers.set(set, groups);
      who.push(`${other} @${set} `);
    }
    if (blocks.length > 0)
      who.push(`${other} { ${blocks.map((range) => formatRange(range, place.family)).join(", ")} } `);
    for (const { protocol, port } of rule.ports) if (isPortName(port)) portNames.add(`${protocolOf(protocol)}/${port}`);
    const what = rule.ports.length === 0 ? [""] : portMatches(rule.ports, place);
    texts.push(...who.flatMap((from) => what.map((port) => `${from}${port}accept`)));
  }
  return { peers, portNames, rules: texts };
}

function podGroupOf(peer: NetworkPolicyPeer, { namespace, namespaces }: Place): readonly PodGroup[] {
  const { ipBlock, namespaceSelector, podSelector } = peer;
  if (ipBlock !== undefined || (namespaceSelector === undefined && podSelector === undefined)) return [];
  const wanted = selectorOf(namespaceSelector);
  const names =
    namespaceSelector === undefined
      ? [namespace]
      : namespaces
          .filter(({ metadata }) => selectorMatches(wanted, metadata?.labels))
          .map(({ metadata }) => metadata?.name ?? "");
  return [{ namespaces: new Set(names), selector: selectorOf(podSelector ?? {}) }];
}

/** A block of the other family matches nothing. */
function blockRanges({ ipBlock }: NetworkPolicyPeer, family: Family): readonly Range[] {
  const holes = rangesOfCidrs(ipBlock?.except ?? [], family);
  return rangesOfCidrs([ipBlock?.cidr ?? ""], family).flatMap((whole) => without(whole, holes));
}

/**
 * One match per protocol for numeric ports, and one per named port. An invalid port matches nothing, so that one policy
 * cannot make nft reject the whole table.
 */
function portMatches(ports: readonly NetworkPolicyPort[], { direction, family }: Place): readonly string[] {
  const { ip } = dialects[family];
  const numbers = new Map<string, Range[]>();
  const matches = new Set<string>();
  for (const { protocol, port, endPort } of ports) {
    const transport = protocolOf(protocol);
    if (!protocols.has(transport)) continue;
    if (port === undefined) matches.add(`meta l4proto ${transport} `);
    else if (typeof port === "number") {
      if (!isPortRange(port, endPort ?? port)) continue;
      const range = { first: BigInt(port), last: BigInt(endPort ?? port) };
      numbers.set(transport, [...(numbers.get(transport) ?? []), range]);
    }
    // A named port is resolved on the destination pod, and each pod may give it a different number.
    else if (isPortName(port)) matches.add(`${ip} daddr . ${transport} dport @${portSet(`${transport}/${port}`)} `);
  }
  for (const [transport, ranges] of numbers) {
    const numbersOf = `{ ${mergeRanges(ranges)
      .map((range) => formatRange(range))
      .join(", ")} } `;
    matches.add(`${transport} dport ${numbersOf}`);
    // An add-on's target port is arbitrary, so match the port before DNAT: allowing port 53 allows the Service's port
    // 53.
    if (direction === "egress")
      matches.add(`${ip} daddr @${addOnSet} meta l4proto ${transport} ct original proto-dst ${numbersOf}`);
  }
  return [...matches];
}

function isPortRange(first: number, last: number): boolean {
  return Number.isInteger(first) && Number.isInteger(last) && first >= 1 && first <= last && last <= 65_535;
}

function isPortName(port: IntOrString | undefined): port is string {
  return typeof port === "string" && portNameProblems(port).length === 0;
}

function protocolOf(protocol: string | undefined): string {
  return (protocol ?? "TCP").toLowerCase();
}

/** The set of the add-ons' addresses. */
export const addOnSet = "add-ons";

/** The set of the addresses and port numbers that have this port name. */
export function portSet(portName: string): string {
  return `port/${portName}`;
}
