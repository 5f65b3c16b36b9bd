// All API servers of the cluster, as this machine sees them. A server that stands still is noticed by whoever waits for its
// answer, not by asking around: only then it is asked whether it lives, and if another one does, its connections are cut, so
// that clients go on there at once.
import type { Backend, Relayed } from "@keelson/supervisor";
import { hostOf } from "../api/server-addresses.ts";
import type { AskHealth, Health } from "./ask-api-server.ts";

/** An answer that takes longer raises the question whether anybody is there. */
const silenceMs = 300;
const lookMs = 50;
/** Who takes connections may be starved rather than dead, and a cut loses the answers that are on their way: asked so often. */
const doubtsMax = 3;
const betweenDoubtsMs = 250;
/** Where the others take longer, everybody lags. */
const quickMs = 250;
/** How often a server that was away is asked again. */
const awayMs = 1_000;

type Known = {
  readonly host: string;
  readonly port: number;
  readonly connections: Set<Open>;
  isAway: boolean;
  isAsked: boolean;
};

type Open = { readonly cut: () => void; waitingSinceMs: number | undefined };

export class ApiServers {
  readonly #ask: AskHealth;
  readonly #own: string;
  readonly #servers = new Map<string, Known>();
  #timer: NodeJS.Timeout | undefined;

  /**
   * `own`: host of this machine's API server, which gets what begins here: no request is lost with another machine then.
   */
  constructor(ask: AskHealth, own: string, addresses: readonly string[]) {
    this.#ask = ask;
    this.#own = own;
    this.set(addresses);
  }

  get addresses(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /** `host:port` of each; connections to others live on. */
  set(addresses: readonly string[]): void {
    for (const address of this.addresses) if (!addresses.includes(address)) this.#servers.delete(address);
    for (const address of addresses) {
      if (this.#servers.has(address)) continue;
      const host = hostOf(address);
      const port = Number(address.slice(address.lastIndexOf(":") + 1));
      this.#servers.set(address, { host, port, connections: new Set(), isAway: false, isAsked: false });
    }
  }

  backends(): readonly Backend[] {
    return [...this.#servers.values()].map((server) => ({
      host: server.host,
      port: server.port,
      healthy: () => !server.isAway,
      isFirst: server.host === this.#own,
      onConnection: (relayed) => this.#watch(server, relayed),
      onRefusal: () => void this.#question(server),
    }));
  }

  close(): void {
    clearInterval(this.#timer);
    this.cutAll();
  }

  /** Clients connect again, and list again what they watch. */
  cutAll(): void {
    for (const { connections } of this.#servers.values()) for (const { cut } of connections) cut();
  }

  #watch(server: Known, { client, upstream, cut }: Relayed): void {
    const open: Open = { cut, waitingSinceMs: undefined };
    server.connections.add(open);
    client.on("data", () => {
      open.waitingSinceMs ??= performance.now();
      this.#timer ??= setInterval(() => this.#look(), lookMs).unref();
    });
    upstream.on("data", () => (open.waitingSinceMs = undefined));
    client.once("close", () => server.connections.delete(open));
  }

  /** Runs only while somebody waits for an answer. */
  #look(): void {
    const since = performance.now() - silenceMs;
    let waiting = 0;
    for (const server of this.#servers.values()) {
      const waits = [...server.connections].filter(({ waitingSinceMs }) => waitingSinceMs !== undefined);
      waiting += waits.length;
      if (waits.some(({ waitingSinceMs = since }) => waitingSinceMs < since)) void this.#question(server);
    }
    if (waiting > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #question(server: Known): Promise<void> {
    if (server.isAsked) return;
    server.isAsked = true;
    const health = await this.#healthOf(server);
    server.isAsked = false;
    if (health === "ready") {
      server.isAway = false;
      // A slow answer is no silence: the same wait raises no second question.
      for (const open of server.connections)
        if (open.waitingSinceMs !== undefined) open.waitingSinceMs = performance.now();
    } else if (health === "gone") {
      server.isAway = true;
      for (const { cut } of server.connections) cut();
    }
    if (server.isAway) setTimeout(() => void this.#question(server), awayMs).unref();
  }

  /** `gone` as well when it stays unwell while others are quick. Where nobody answers, it is this machine that is slow or alone. */
  async #healthOf(server: Known): Promise<Health> {
    const others = [...this.#servers.values()].filter((other) => other !== server);
    for (let doubts = 1; ; doubts++) {
      const asked = others.map((other) => this.#msUntilReady(other));
      const health = await this.#ask(server);
      if (health === "ready") return health;
      const soonest = Math.min(...(await Promise.all(asked)));
      if (soonest > (health === "gone" ? Number.MAX_VALUE : quickMs)) return "unwell";
      if (health === "gone" || doubts === doubtsMax) return "gone";
      await new Promise((resolve) => setTimeout(resolve, betweenDoubtsMs).unref());
    }
  }

  /** Infinite when it is not. */
  async #msUntilReady(server: Known): Promise<number> {
    const askedMs = performance.now();
    return (await this.#ask(server)) === "ready" ? performance.now() - askedMs : Number.POSITIVE_INFINITY;
  }
}
