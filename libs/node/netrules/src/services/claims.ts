// Resolves conflicts between Services that use the same address. A cluster IP always belongs to its own Service. An
// external IP or node port belongs to the oldest Service that claims it.
import type { Forward } from "./forward.ts";

/** The priority of a claim; the smallest wins. */
type Rank = string;

export type ClaimResult = {
  /** The forwards, reduced to the addresses that the Service won. */
  readonly forwards: readonly Forward[];
  /** Other Services that gained or lost an address as a result. */
  readonly others: ReadonlySet<string>;
};

export class Claims {
  readonly #holders = new Map<string, Map<string, Rank>>();
  readonly #services = new Map<string, readonly string[]>();

  /** `createdAt` is the Service's creationTimestamp. Without forwards, all of its claims are released. */
  claim(service: string, createdAt: string, forwards: readonly Forward[]): ClaimResult {
    const others = new Set<string>();
    const wanted = new Map<string, Rank>();
    for (const forward of forwards)
      for (const [place, isOwn] of placesOf(forward))
        wanted.set(place, isOwn ? `0 ${service}` : (wanted.get(place) ?? `1 ${createdAt} ${service}`));
    for (const place of new Set([...(this.#services.get(service) ?? []), ...wanted.keys()])) {
      const before = this.#winner(place);
      this.#set(place, service, wanted.get(place));
      const now = this.#winner(place);
      if (before === now) continue;
      for (const other of [before, now]) if (other !== undefined && other !== service) others.add(other);
    }
    if (wanted.size === 0) this.#services.delete(service);
    else this.#services.set(service, [...wanted.keys()]);
    const has = (place: string): boolean => this.#winner(place) === service;
    return { others, forwards: forwards.map((forward) => keep(forward, has)) };
  }

  #set(place: string, service: string, rank: Rank | undefined): void {
    const holders = this.#holders.get(place) ?? new Map<string, Rank>();
    if (rank === undefined) holders.delete(service);
    else holders.set(service, rank);
    if (holders.size === 0) this.#holders.delete(place);
    else this.#holders.set(place, holders);
  }

  #winner(place: string): string | undefined {
    let best: readonly [string, Rank] | undefined;
    for (const holder of this.#holders.get(place) ?? []) if (best === undefined || holder[1] < best[1]) best = holder;
    return best?.[0];
  }
}

function placesOf(forward: Forward): readonly (readonly [place: string, isOwn: boolean])[] {
  return [
    [addressPlace(forward, forward.clusterIp), true],
    ...forward.externalIps.map((ip) => [addressPlace(forward, ip), false] as const),
    ...(forward.nodePort === undefined ? [] : [[portPlace(forward, forward.nodePort), false] as const]),
  ];
}

function keep(forward: Forward, has: (place: string) => boolean): Forward {
  const { externalIps, nodePort } = forward;
  const kept = externalIps.filter((ip) => ip !== forward.clusterIp && has(addressPlace(forward, ip)));
  const keepsPort = nodePort !== undefined && has(portPlace(forward, nodePort));
  if (kept.length === externalIps.length && (keepsPort || nodePort === undefined)) return forward;
  return { ...forward, externalIps: kept, nodePort: keepsPort ? nodePort : undefined };
}

function addressPlace({ protocol, port }: Forward, ip: string): string {
  return `${ip} ${protocol} ${port}`;
}

function portPlace({ protocol, family }: Forward, port: number): string {
  return `node ${family} ${protocol} ${port}`;
}
