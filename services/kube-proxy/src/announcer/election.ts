// Decides which node holds a load balancer address. Pure. Nodes rank the candidates alike and ask each other directly,
// so a failover needs neither the API server nor a quorum. Two nodes may hold one address if no candidate reaches
// both; each forwards its traffic correctly, and the lower-ranked one gives it up when they meet again.
import { crc32c, utf8 } from "@keelson/base";
import { candidatesMax } from "./limits.ts";

/** What a node tells its peers. */
export type Report = {
  readonly holds: readonly string[];
  /** The addresses that it is able to take. */
  readonly standsBy: readonly string[];
  /** The addresses whose holder has answered its latest probe. */
  readonly seesHeld: readonly string[];
};

/** `unknown`: it has not responded yet, and has not missed enough probes to be lost. */
export type PeerState = Readonly<Record<keyof Report, ReadonlySet<string>>> | "unknown" | "lost";

/** The best candidates first, by rendezvous hashing: addresses spread evenly, and a node that leaves moves only its own. */
export function rank(address: string, nodes: readonly string[]): readonly string[] {
  const seed = crc32c(utf8(address));
  return nodes
    .map((name) => ({ name, score: scramble(seed ^ scramble(crc32c(utf8(name)))) }))
    .sort((a, b) => b.score - a.score || (a.name < b.name ? -1 : 1))
    .slice(0, candidatesMax)
    .map(({ name }) => name);
}

/** A CRC is linear: unscrambled, similar names would be ranked in few distinct orders. */
function scramble(value: number): number {
  const once = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2_ae35);
  return (twice ^ (twice >>> 16)) >>> 0;
}

export type Candidacy = {
  readonly address: string;
  /** As `rank` returns them. This node is among them. */
  readonly candidates: readonly string[];
  readonly self: string;
  readonly isHeld: boolean;
};

/**
 * `contested`: hold it, and announce it again, because a lower-ranked node holds it too. A holder is not displaced by a
 * better candidate that returns, since a move breaks open connections.
 */
export function decide(
  { address, candidates, self, isHeld }: Candidacy,
  stateOf: (node: string) => PeerState,
): "hold" | "contested" | "stand-by" {
  const position = candidates.indexOf(self);
  const [above, below] = [candidates.slice(0, position).map(stateOf), candidates.slice(position + 1).map(stateOf)];
  const holds = (peer: PeerState): boolean => typeof peer === "object" && peer.holds.has(address);
  if (above.some(holds)) return "stand-by";
  if (isHeld) return below.some(holds) ? "contested" : "hold";
  const others = [...above, ...below];
  if (below.some(holds) || others.includes("unknown")) return "stand-by";
  // A holder that is lost only to this node still serves its clients.
  if (others.includes("lost") && others.some((peer) => typeof peer === "object" && peer.seesHeld.has(address)))
    return "stand-by";
  return above.some((peer) => typeof peer === "object" && peer.standsBy.has(address)) ? "stand-by" : "hold";
}
