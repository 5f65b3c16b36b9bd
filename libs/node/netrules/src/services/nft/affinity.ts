// The chains of a Service with `sessionAffinity: ClientIP`. Each endpoint has a dynamic set of the clients that were
// sent to it.
import type { Endpoint } from "../endpoints.ts";
import type { Forward } from "../forward.ts";
import { protocolNumbers, type Dialect, type RuleOptions } from "./dialect.ts";
import { entryRules, type Way } from "./entry.ts";
import type { Place } from "./fan-out.ts";

export const affinityPrefix = "sticky-";

/** The name of the entry chain for this kind of traffic. */
export function affinityChain(forward: Forward, way: Way): string {
  return `${baseOf(forward)}/${way}`;
}

/** Adds the chains for each kind of traffic in `ways`, and their affinity sets. */
export function addAffinityRules(
  { chains, sets }: { readonly chains: Map<string, readonly string[]>; readonly sets: Map<string, string> },
  forward: Forward,
  {
    ways,
    dialect,
    options,
  }: { readonly ways: ReadonlySet<Way>; readonly dialect: Dialect; readonly options: RuleOptions },
): void {
  const { ip, address: type } = dialect;
  const nameOf = ({ address, port }: Endpoint): string => `${baseOf(forward)}/${address.replaceAll(":", ".")}/${port}`;
  const spread = (place: Place): string => {
    const name = `${baseOf(forward)}/${place}`;
    const endpoints = forward[place].map(nameOf);
    chains.set(name, [
      ...endpoints.map((endpoint) => `${ip} saddr @${endpoint} goto ${endpoint}`),
      `numgen random mod ${endpoints.length} vmap { ${endpoints.map((one, index) => `${index} : goto ${one}`).join(", ")} }`,
    ]);
    return name;
  };
  for (const way of ways) {
    const everywhere = spread(way === "cluster" && forward.isInternalLocal ? "here" : "everywhere");
    const here = way === "local" && forward.here.length > 0 ? spread("here") : undefined;
    chains.set(affinityChain(forward, way), entryRules({ way, everywhere, here }, dialect, options));
  }
  for (const endpoint of [...forward.everywhere, ...forward.here]) {
    const name = nameOf(endpoint);
    sets.set(name, `{ type ${type}; size 65536; flags dynamic,timeout; }`);
    chains.set(name, [
      `update @${name} { ${ip} saddr timeout ${forward.affinitySeconds ?? 0}s }`,
      `meta l4proto ${protocolNumbers[forward.protocol]} dnat to ${ip === "ip" ? endpoint.address : `[${endpoint.address}]`}:${endpoint.port}`,
    ]);
  }
}

function baseOf({ name, protocol }: Forward): string {
  return `${affinityPrefix}${name.replace(":", "/")}/${protocol.toLowerCase()}`;
}
