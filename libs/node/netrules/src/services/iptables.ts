// Renders forwards as iptables rules, for nodes that do not use nftables. Every write contains all Services, so its
// cost grows with their number. Chains are numbered and share a prefix.
import { prefixesOf, type Family } from "./addresses.ts";
import type { Endpoint } from "./endpoints.ts";
import type { Forward } from "./forward.ts";
import { masqueradeMark, type RuleOptions } from "./nft/dialect.ts";
import type { Way } from "./nft/entry.ts";

/** Chains of one table: name → rules. */
export type IptablesChains = ReadonlyMap<string, readonly string[]>;

export type IptablesTables = {
  readonly nat: IptablesChains;
  readonly filter: IptablesChains;
};

const iptablesPrefix = "KEELSON-";

/** Whether `iptablesOf` can produce this chain. The prefix does not decide that: the agent has a chain with it too. */
export function isServiceChain(name: string): boolean {
  return /^KEELSON-(MARK|NODEPORTS|SERVICES|POSTROUTING|REFUSE|\d+-(IN|OUT|(ALL|HERE)(-\d+)?))$/.test(name);
}

/** The rules in the built-in chains that jump to ours. */
export const iptablesHooks: Readonly<Record<keyof IptablesTables, readonly string[]>> = {
  nat: ["PREROUTING -j KEELSON-SERVICES", "OUTPUT -j KEELSON-SERVICES", "POSTROUTING -j KEELSON-POSTROUTING"],
  filter: ["INPUT", "FORWARD", "OUTPUT"].map((chain) => `${chain} -m conntrack --ctstate NEW -j KEELSON-REFUSE`),
};

type Draft = {
  readonly nat: Map<string, readonly string[]>;
  readonly services: string[];
  readonly nodePorts: string[];
  readonly refusals: string[];
  readonly clusterIps: Set<string>;
  readonly pods: readonly string[];
  readonly masqueradeAll: boolean;
  readonly toThisNode: readonly string[];
};

/** Everything that this node needs for one address family. */
export function iptablesOf(forwards: Iterable<Forward>, family: Family, options: RuleOptions): IptablesTables {
  const loopback = family === 4 ? "127.0.0.0/8" : "::1/128";
  const places = options.nodePortCidrs === undefined ? undefined : prefixesOf(options.nodePortCidrs, family);
  const draft: Draft = {
    nat: new Map(),
    services: [],
    nodePorts: [],
    refusals: [],
    clusterIps: new Set(),
    pods: prefixesOf(options.clusterCidrs, family),
    masqueradeAll: options.masqueradeAll,
    toThisNode: (places?.map((cidr) => `-d ${cidr}`) ?? [`! -d ${loopback}`]).map(
      (destination) => `${destination} -m addrtype --dst-type LOCAL`,
    ),
  };
  let number = 0;
  for (const forward of forwards) if (forward.family === family) addForward(draft, forward, ++number);
  const { nat, services, nodePorts, refusals, clusterIps, toThisNode } = draft;
  nat.set("KEELSON-MARK", [`-j MARK --or-mark ${masqueradeMark}`]);
  nat.set("KEELSON-NODEPORTS", nodePorts);
  nat.set("KEELSON-SERVICES", [...services, ...toThisNode.map((match) => `${match} -j KEELSON-NODEPORTS`)]);
  nat.set("KEELSON-POSTROUTING", [
    `-m mark ! --mark ${masqueradeMark}/${masqueradeMark} -j RETURN`,
    `-j MARK --xor-mark ${masqueradeMark}`,
    "-j MASQUERADE --random-fully",
  ]);
  const unused = [...clusterIps].map((ip) => `-d ${ip} -j REJECT`);
  return { nat, filter: new Map([["KEELSON-REFUSE", [...refusals, ...unused]]]) };
}

function addForward(draft: Draft, forward: Forward, number: number): void {
  const { clusterIp, everywhere, externalIps, here, nodePort, port, sourceRanges } = forward;
  const protocol = `-p ${forward.protocol.toLowerCase()}`;
  const outside: Way = forward.isExternalLocal ? "local" : "outside";
  const internal = forward.isInternalLocal ? here : everywhere;
  const refusal = everywhere.length === 0 ? "REJECT" : "DROP";
  const all = addSpread(draft, forward, { name: `${number}-ALL`, endpoints: everywhere });
  const own = addSpread(draft, forward, { name: `${number}-HERE`, endpoints: here });
  const cluster = addEntry(draft, `${number}-IN`, { way: "cluster", everywhere: forward.isInternalLocal ? own : all });
  const external = addEntry(draft, `${number}-OUT`, { way: outside, everywhere: all, here: own });

  const toCluster = `-d ${clusterIp} ${protocol} --dport ${port}`;
  if (cluster !== undefined) draft.services.push(`${toCluster} -j ${cluster}`);
  if (internal.length === 0) draft.refusals.push(`${toCluster} -j ${refusal}`);
  draft.clusterIps.add(clusterIp);
  for (const ip of externalIps) {
    const target = `-d ${ip} ${protocol} --dport ${port}`;
    const sources = sourceRanges.get(ip)?.map((prefix) => `-s ${prefix} `) ?? [""];
    if (external !== undefined) for (const source of sources) draft.services.push(`${source}${target} -j ${external}`);
    // Packets that were forwarded have already been DNATed, so they do not match.
    draft.refusals.push(`${target} -j ${refusal}`);
  }
  if (nodePort === undefined) return;
  if (external !== undefined) draft.nodePorts.push(`${protocol} --dport ${nodePort} -j ${external}`);
  for (const match of draft.toThisNode)
    if (everywhere.length === 0 || (outside === "local" && here.length === 0))
      draft.refusals.push(`${match} ${protocol} --dport ${nodePort} -m conntrack ! --ctstate DNAT -j ${refusal}`);
}

/** The chain that chooses one of `endpoints`; undefined when there is none. */
function addSpread(
  { nat }: Draft,
  forward: Forward,
  { name, endpoints }: { readonly name: string; readonly endpoints: readonly Endpoint[] },
): string | undefined {
  if (endpoints.length === 0) return undefined;
  const protocol = forward.protocol.toLowerCase();
  const seconds = forward.affinitySeconds;
  const known: string[] = [];
  const random: string[] = [];
  for (const [index, { address, port }] of endpoints.entries()) {
    const chain = `${iptablesPrefix}${name}-${index}`;
    // The affinity list is named after the endpoint, so it survives a renumbering of the chains.
    const clients = `keelson-${protocol}-${forward.clusterIp}-${forward.port}-${address}-${port}`;
    const left = endpoints.length - index;
    if (seconds !== undefined)
      known.push(`-m recent --name ${clients} --rcheck --seconds ${seconds} --reap -j ${chain}`);
    random.push(
      `${left === 1 ? "" : `-m statistic --mode random --probability ${(1 / left).toFixed(10)} `}-j ${chain}`,
    );
    const destination = forward.family === 4 ? `${address}:${port}` : `[${address}]:${port}`;
    nat.set(chain, [
      `-s ${address} -j KEELSON-MARK`,
      ...(seconds === undefined ? [] : [`-m recent --name ${clients} --set`]),
      `-p ${protocol} -j DNAT --to-destination ${destination}`,
    ]);
  }
  nat.set(`${iptablesPrefix}${name}`, [...known, ...random]);
  return `${iptablesPrefix}${name}`;
}

type Entry = { readonly way: Way; readonly everywhere: string | undefined; readonly here?: string | undefined };

/** The entry chain of a Service address; see `entryRules` for the kinds of traffic. */
function addEntry(draft: Draft, name: string, { way, everywhere, here }: Entry): string | undefined {
  if (everywhere === undefined) return undefined;
  const fromPods = draft.pods.map((cidr) => `-s ${cidr} -j ${everywhere}`);
  const masqueraded = ["-j KEELSON-MARK", `-j ${everywhere}`];
  const rules = {
    cluster: draft.masqueradeAll
      ? masqueraded
      : fromPods.length === 0
        ? [`-j ${everywhere}`]
        : [...fromPods, ...masqueraded],
    outside: masqueraded,
    local: [
      ...fromPods,
      ...masqueraded.map((rule) => `-m addrtype --src-type LOCAL ${rule}`),
      ...(here === undefined ? [] : [`-j ${here}`]),
    ],
  }[way];
  draft.nat.set(`${iptablesPrefix}${name}`, rules);
  return `${iptablesPrefix}${name}`;
}
