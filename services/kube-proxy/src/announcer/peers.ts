// Probes the proxies of the other candidates on their health port, and keeps their last reports.
import type { Clock, HttpClient, HttpOrigin } from "@keelson/ports";
import { fetchFromPeer } from "../peer-proxies.ts";
import type { PeerState, Report } from "./election.ts";
import { probeMissesMax, probeTimeoutMs } from "./limits.ts";

export const reportPath = "/announcements";

type Peer = { readonly url: string; readonly origin: HttpOrigin; state: PeerState; misses: number };

export class Peers {
  readonly #http: HttpClient;
  readonly #clock: Clock;
  readonly #peers = new Map<string, Peer>();

  constructor(http: HttpClient, clock: Clock) {
    this.#http = http;
    this.#clock = clock;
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
    const report = await this.#ask(peer.origin);
    peer.misses = report === undefined ? peer.misses + 1 : 0;
    if (report !== undefined) {
      const { holds, standsBy, seesHeld } = report;
      peer.state = { holds: new Set(holds), standsBy: new Set(standsBy), seesHeld: new Set(seesHeld) };
    } else if (peer.misses >= probeMissesMax) peer.state = "lost";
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

/** Undefined for the response of another proxy, or of an earlier release. */
function reportOf(body: string): Report | undefined {
  const { holds, standsBy, seesHeld } = (JSON.parse(body) ?? {}) as Partial<Report>;
  if (!Array.isArray(holds) || !Array.isArray(standsBy)) return undefined;
  return { holds, standsBy, seesHeld: Array.isArray(seesHeld) ? seesHeld : [] };
}
