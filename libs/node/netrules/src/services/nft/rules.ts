// The table items that one Service needs. Each has an id, so that two versions of a Service can be compared.
import type { Endpoint } from "../endpoints.ts";
import type { Forward } from "../forward.ts";
import { protocolNumbers, type Dialect, type RuleOptions } from "./dialect.ts";
import type { Way } from "./entry.ts";
import { endpointMap, fanOutChain, type FanOut } from "./fan-out.ts";
import { addAffinityRules, affinityChain } from "./affinity.ts";

export type ServiceRules = {
  /**
   * By id. `container key`: an element and its value (empty in a set). `chain name`: a chain of this Service alone, one
   * rule per line. `set name`: a session affinity set and its declaration.
   */
  readonly items: ReadonlyMap<string, string>;
  /** Chains that it shares with others. */
  readonly fanOuts: readonly FanOut[];
};

/** Rules for all forwards of a Service that belong to the family of `dialect`. */
export function rulesOf(forwards: readonly Forward[], dialect: Dialect, options: RuleOptions): ServiceRules {
  const draft: Draft = { elements: new Map(), fanOuts: [], chains: new Map(), sets: new Map(), dialect, options };
  for (const forward of forwards) if (forward.family === dialect.family) addForward(draft, forward);
  const { elements: items, fanOuts, chains, sets } = draft;
  for (const [name, rules] of chains) items.set(`chain ${name}`, rules.join("\n"));
  for (const [name, declaration] of sets) items.set(`set ${name}`, declaration);
  return { items, fanOuts };
}

type Draft = {
  readonly elements: Map<string, string>;
  readonly fanOuts: FanOut[];
  readonly chains: Map<string, readonly string[]>;
  readonly sets: Map<string, string>;
  readonly dialect: Dialect;
  readonly options: RuleOptions;
};

function addForward(draft: Draft, forward: Forward): void {
  const { elements, dialect, options } = draft;
  const { clusterIp, externalIps, nodePort, port, sourceRanges } = forward;
  const protocol = protocolNumbers[forward.protocol];
  const outside: Way = forward.isExternalLocal ? "local" : "outside";
  const targets: Target[] = [
    { by: "address", way: "cluster", key: `${clusterIp} . ${protocol} . ${port}` },
    ...externalIps.map((ip): Target => ({ by: "address", way: outside, key: `${ip} . ${protocol} . ${port}` })),
    ...(nodePort === undefined ? [] : [{ by: "port", way: outside, key: `${protocol} . ${nodePort}` } as const]),
  ];
  const ways = new Set(targets.flatMap((target) => (addTarget(draft, forward, target) ? [target.way] : [])));
  if (forward.affinitySeconds !== undefined && ways.size > 0)
    addAffinityRules(draft, forward, { ways, dialect, options });
  elements.set(`cluster-ips ${clusterIp}`, "");
  for (const { address } of forward.here) elements.set(`hairpins ${address} . ${address}`, "");
  for (const [ip, prefixes] of sourceRanges) {
    elements.set(`guarded ${ip} . ${protocol} . ${port}`, "");
    for (const prefix of prefixes)
      elements.set(`allowed ${ip} . ${protocol} . ${port} . ${asListed(prefix, dialect)}`, "");
  }
}

/** An address, or a node port, at which a Service is found. */
type Target = { readonly by: FanOut["by"]; readonly way: Way; readonly key: string };

/** False when there is no endpoint for it. */
function addTarget({ elements, fanOuts }: Draft, forward: Forward, { by, way, key }: Target): boolean {
  const [targets, refusals] = by === "port" ? ["node-ports", "node-port-refusals"] : ["services", "refusals"];
  const { everywhere, here } = forward;
  const endpoints = way === "cluster" && forward.isInternalLocal ? here : everywhere;
  if (endpoints.length === 0) {
    // If other nodes have endpoints, drop instead of rejecting, so that the client retries.
    elements.set(`${refusals} ${key}`, everywhere.length === 0 ? "goto refuse" : "drop");
    return false;
  }
  if (forward.affinitySeconds !== undefined) {
    elements.set(`${targets} ${key}`, `goto ${affinityChain(forward, way)}`);
    return true;
  }
  const fanOut = { by, way, everywhere: endpoints.length, here: way === "local" ? here.length : 0 };
  fanOuts.push(fanOut);
  elements.set(`${targets} ${key}`, `goto ${fanOutChain(fanOut)}`);
  addEndpoints(elements, endpoints, (index) => `${endpointMap(by, "everywhere", index)} ${key}`);
  if (way === "local") addEndpoints(elements, here, (index) => `${endpointMap(by, "here", index)} ${key}`);
  return true;
}

function addEndpoints(
  elements: Map<string, string>,
  endpoints: readonly Endpoint[],
  idOf: (index: number) => string,
): void {
  for (const [index, { address, port }] of endpoints.entries()) elements.set(idOf(index), `${address} . ${port}`);
}

/** nft lists a host prefix without its length; do the same so that the elements compare equal. */
function asListed(prefix: string, { family }: Dialect): string {
  return prefix.replace(family === 4 ? /\/32$/ : /\/128$/, "");
}
