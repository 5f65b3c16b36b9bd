// Load-balancing chains, each shared by all Services with the same number of endpoints. Map k holds endpoint k of every
// Service. Most Services therefore need no chain of their own, and updating one changes only map elements.
import type { Dialect, RuleOptions } from "./dialect.ts";
import { entryRules, type Way } from "./entry.ts";

export type FanOut = {
  /** The lookup key: an address and port, or a node port. */
  readonly by: "address" | "port";
  readonly way: Way;
  /** How many endpoints there are on all nodes, at least 1. */
  readonly everywhere: number;
  /** How many of them are on this node; used only for `local`. */
  readonly here: number;
};

export type Place = "everywhere" | "here";

/** The name of the entry chain. */
export function fanOutChain({ by, way, everywhere, here }: FanOut): string {
  return `${prefix(by)}${way}-${way === "local" ? `${here}-of-` : ""}${everywhere}`;
}

/** The map that holds the endpoint number `index` of each Service. */
export function endpointMap(by: FanOut["by"], place: Place, index: number): string {
  return `${prefix(by)}endpoint-${place}-${index}`;
}

function prefix(by: FanOut["by"]): string {
  return by === "port" ? "port-" : "";
}

export type SharedChains = {
  /** Name → rules. */
  readonly chains: Map<string, readonly string[]>;
  /** Name → declaration. */
  readonly maps: Map<string, string>;
};

/** The shared chains and maps in the table. They are only added to, until the whole table is rewritten. */
export class FanOuts {
  readonly #dialect: Dialect;
  readonly #options: RuleOptions;
  /** How many rules each chain has. */
  readonly #counts = new Map<string, number>();
  #new: SharedChains = { chains: new Map(), maps: new Map() };

  constructor(dialect: Dialect, options: RuleOptions) {
    this.#dialect = dialect;
    this.#options = options;
  }

  get ruleCounts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** The chains and maps that were added since the last call. */
  takeNew(): SharedChains {
    const taken = this.#new;
    this.#new = { chains: new Map(), maps: new Map() };
    return taken;
  }

  need(fanOut: FanOut): void {
    const name = fanOutChain(fanOut);
    if (this.#counts.has(name)) return;
    const { by, way } = fanOut;
    const here = way === "local" && fanOut.here > 0 ? this.#spread(by, "here", fanOut.here) : undefined;
    const everywhere = this.#spread(by, "everywhere", fanOut.everywhere);
    this.#add(name, entryRules({ way, everywhere, here }, this.#dialect, this.#options));
  }

  /** The chain that picks one of `count` endpoints at random. */
  #spread(by: FanOut["by"], place: Place, count: number): string {
    const name = `${prefix(by)}${place}-${count}`;
    if (this.#counts.has(name)) return name;
    const maps = Array.from({ length: count }, (_, index) => endpointMap(by, place, index));
    for (const map of maps) this.#needEndpoint(by, map);
    this.#add(name, [
      `numgen random mod ${count} vmap { ${maps.map((map, index) => `${index} : goto ${map}`).join(", ")} }`,
    ]);
    return name;
  }

  #needEndpoint(by: FanOut["by"], map: string): void {
    if (this.#counts.has(map)) return;
    const { ip, address } = this.#dialect;
    const [type, key] = by === "port" ? ["", ""] : [`${address} . `, `${ip} daddr . `];
    this.#new.maps.set(map, `{ type ${type}inet_proto . inet_service : ${address} . inet_service; }`);
    // A packet that arrives during an update of its Service may find no element; it is dropped and the client retries.
    this.#add(map, [`dnat ${ip} to ${key}meta l4proto . th dport map @${map}`, "drop"]);
  }

  #add(name: string, rules: readonly string[]): void {
    this.#counts.set(name, rules.length);
    this.#new.chains.set(name, rules);
  }
}
