// Probes the proxies of the other candidates on their health port, and keeps their last reports.
import type { Clock, HttpClient, HttpOrigin, NetProbe } from "@keelson/ports";
import { fetchFromPeer } from "../peer-proxies.ts";
import type { PeerState, Report } from "./election.ts";
import { probeMissesMax, probeTimeoutMs, stalledMissesMax } from "./limits.ts";

export const reportPath = "/announcements";

type Peer = { readonly url: string; readonly origin: HttpOrigin; state: PeerState; misses: number };

export class Peers {
  readonly #http: HttpClient;
  readonly #clock: Clock;
  readonly #netProbe: NetProbe | undefined;
  readonly #peers = new Map<string, Peer>();

  constructor(http: HttpClient, clock: Clock, netProbe: NetProbe | undefined) {
    this.#http = http;
    this.#clock = clock;
    this.#netProbe = netProbe;
  }

  stateOf(node: string): PeerState {
    return this.#peers.get(node)?.state ?? "unknown";
  }

  /** The addresses that peers hold, according to those that have answered their latest probe. */
  get seenHeld(): readonly string[] {
    return [...this.#peers.values()].flatMap(({ state, misses }) =>
      typeof state === "object" && misses === 0 ? [...state.holds] : [],
    );
  }

  /** Probes exactly these peers, by node name, once; forgets all others. */
  async probe(urls: ReadonlyMap<string, string>): Promise<void> {
    for (const [node, { url, origin }] of this.#peers) {
      if (urls.get(node) === url) continue;
      origin.close();
      this.#peers.delete(node);
    }
    for (const [node, url] of urls)
      if (!this.#peers.has(node))
        this.#peers.set(node, { url, origin: this.#http.origin(url, undefined), state: "unknown", misses: 0 });
    await Promise.all([...this.#peers.values()].map((peer) => this.#probeOne(peer)));
  }

  /** Misses are counted instead of timed, so that a stall of this process does not make every peer look lost. */
  async #probeOne(peer: Peer): Promise<void> {
    const [report, isStalled] = await Promise.all([this.#ask(peer.origin), this.#isStalled(peer)]);
    peer.misses = report === undefined ? peer.misses + 1 : 0;
    if (report !== undefined) {
      const { holds, standsBy, seesHeld } = report;
      peer.state = { holds: new Set(holds), standsBy: new Set(standsBy), seesHeld: new Set(seesHeld) };
    } else if (isStalled && typeof peer.state === "object") {
      // Its kernel still forwards what it holds, and a move would break open connections. It cannot take an address.
      peer.state = { holds: peer.state.holds, standsBy: new Set(), seesHeld: new Set() };
    } else if (peer.misses >= probeMissesMax) peer.state = "lost";
  }

  /** Whether the kernel still accepts connections for a peer that one more miss would make lost. */
  async #isStalled({ url, misses }: Peer): Promise<boolean> {
    if (misses + 1 < probeMissesMax || misses + 1 >= stalledMissesMax) return false;
    return (await this.#netProbe?.probe(url.replace("http://", ""), probeTimeoutMs)) === "accepted";
  }

  async #ask(origin: HttpOrigin): Promise<Report | undefined> {
    const body = await fetchFromPeer(origin, { clock: this.#clock, target: reportPath, timeoutMs: probeTimeoutMs });
    try {
      return body === undefined ? undefined : reportOf(body);
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      throw error;
    }
  }
}

/** Undefined for the response of another proxy. */
function reportOf(body: string): Report | undefined {
  const { holds, standsBy, seesHeld } = (JSON.parse(body) ?? {}) as Partial<Report>;
  if (!Array.isArray(holds) || !Array.isArray(standsBy) || !Array.isArray(seesHeld)) return undefined;
  return { holds, standsBy, seesHeld };
}
