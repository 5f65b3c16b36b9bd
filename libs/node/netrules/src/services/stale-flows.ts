// Finds stale UDP conntrack entries. The kernel keeps sending a client's packets to the same endpoint for as long as
// they arrive, so a client that never pauses would never notice that endpoints were removed or added.
import { readAddress } from "./addresses.ts";
import type { Forward } from "./forward.ts";

/** The conntrack entries for `address` and `port` that lead to one endpoint. */
export type Flow = {
  readonly family: 4 | 6;
  readonly address: string;
  readonly port: number;
  readonly endpoint: string;
  readonly endpointPort: number;
};

const flowPattern = /src=\S+ dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+) dport=\d+/;

/**
 * The entries listed by `conntrack -L -p udp` whose endpoint no longer belongs to their Service. `gone`: forwards that
 * were removed or changed their addresses.
 */
export function staleFlows(listing: string, forwards: Iterable<Forward>, gone: Iterable<Forward>): readonly Flow[] {
  const targets = new Map<string, Set<string>>();
  for (const forward of gone) for (const place of placesOf(forward)) targets.set(place, new Set());
  for (const forward of forwards) {
    const endpoints = [...forward.everywhere, ...forward.here].map(({ address, port }) => `${address} ${port}`);
    for (const place of placesOf(forward)) targets.set(place, new Set(endpoints));
  }
  const stale = new Map<string, Flow>();
  for (const line of listing.split("\n")) {
    const [, to = "", port = "", from = "", fromPort = ""] = flowPattern.exec(line) ?? [];
    const address = readAddress(to);
    const endpoint = readAddress(from);
    if (address === undefined || endpoint === undefined) continue;
    // Without DNAT, an entry is other traffic to that port number, or an unanswered flow that began before the Service.
    const mayBeNodePort = address.text !== endpoint.text || line.includes("[UNREPLIED]");
    const allowed = targets.get(`${address.text} ${port}`) ?? (mayBeNodePort ? targets.get(`node ${port}`) : undefined);
    if (allowed === undefined || allowed.has(`${endpoint.text} ${fromPort}`)) continue;
    stale.set([to, port, from, fromPort].join(" "), {
      family: address.family,
      address: to,
      port: Number(port),
      endpoint: from,
      endpointPort: Number(fromPort),
    });
  }
  return [...stale.values()];
}

function placesOf({ clusterIp, externalIps, port, nodePort }: Forward): readonly string[] {
  return [
    ...[clusterIp, ...externalIps].map((ip) => `${ip} ${port}`),
    ...(nodePort === undefined ? [] : [`node ${nodePort}`]),
  ];
}
