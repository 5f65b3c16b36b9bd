// The API servers as backends of this machine's load balancer. Health checking is passive: a server is probed only when
// a client has been waiting for its response. If it is down and another server is up, its connections are closed so
// that clients fail over immediately.
import type { Backend, Relayed } from "@keelson/supervisor";
import { hostOf } from "../api/server-addresses.ts";
import type { AskHealth, Health } from "./ask-api-server.ts";

/** A response that takes longer triggers a health check. */
const silenceMs = 300;
const checkEveryMs = 50;
/**
 * Probes before giving up on a server that accepts connections: it may be overloaded, and closing loses in-flight
 * responses.
 */
const probesMax = 3;
const probeIntervalMs = 250;
/** If the other servers take longer than this, all of them are slow. */
const quickMs = 250;
/** How often a server that is down is probed again. */
const downProbeMs = 1_000;

type KnownServer = {
  readonly host: string;
  readonly port: number;
  readonly connections: Set<OpenConnection>;
  isDown: boolean;
  isProbing: boolean;
};

type OpenConnection = { readonly cut: () => void; waitingSinceMs: number | undefined };

export class ApiServers {
  readonly #ask: AskHealth;
  readonly #own: string;
  readonly #servers = new Map<string, KnownServer>();
  #timer: NodeJS.Timeout | undefined;

  /**
   * `own`: the host of the local API server. It is preferred, so that losing another machine loses no local request.
   */
  constructor(ask: AskHealth, own: string, addresses: readonly string[]) {
    this.#ask = ask;
    this.#own = own;
    this.set(addresses);
  }

  get addresses(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /** `host:port` of each server. Existing connections to other servers stay open. */
  set(addresses: readonly string[]): void {
    for (const address of this.addresses) if (!addresses.includes(address)) this.#servers.delete(address);
    for (const address of addresses) {
      if (this.#servers.has(address)) continue;
      const host = hostOf(address);
      const port = Number(address.slice(address.lastIndexOf(":") + 1));
      this.#servers.set(address, { host, port, connections: new Set(), isDown: false, isProbing: false });
    }
  }

  backends(): readonly Backend[] {
    return [...this.#servers.values()].map((server) => ({
      host: server.host,
      port: server.port,
      healthy: () => !server.isDown,
      isFirst: server.host === this.#own,
      onConnection: (relayed) => this.#watch(server, relayed),
      onRefusal: () => void this.#checkHealth(server),
    }));
  }

  close(): void {
    clearInterval(this.#timer);
    this.cutAll();
  }

  /** Clients reconnect and relist. */
  cutAll(): void {
    for (const { connections } of this.#servers.values()) for (const { cut } of connections) cut();
  }

  #watch(server: KnownServer, { client, upstream, cut }: Relayed): void {
    const open: OpenConnection = { cut, waitingSinceMs: undefined };
    server.connections.add(open);
    client.on("data", () => {
      open.waitingSinceMs ??= performance.now();
      this.#timer ??= setInterval(() => this.#checkWaiting(), checkEveryMs).unref();
    });
    upstream.on("data", () => (open.waitingSinceMs = undefined));
    client.once("close", () => server.connections.delete(open));
  }

  /** Runs only while a client is waiting for a response. */
  #checkWaiting(): void {
    const since = performance.now() - silenceMs;
    let waiting = 0;
    for (const server of this.#servers.values()) {
      const waits = [...server.connections].filter(({ waitingSinceMs }) => waitingSinceMs !== undefined);
      waiting += waits.length;
      if (waits.some(({ waitingSinceMs = since }) => waitingSinceMs < since)) void this.#checkHealth(server);
    }
    if (waiting > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #checkHealth(server: KnownServer): Promise<void> {
    if (server.isProbing) return;
    server.isProbing = true;
    const health = await this.#healthOf(server);
    server.isProbing = false;
    if (health === "ready") {
      server.isDown = false;
      // The server is only slow: the same wait must not trigger another health check.
      for (const open of server.connections)
        if (open.waitingSinceMs !== undefined) open.waitingSinceMs = performance.now();
    } else if (health === "gone") {
      server.isDown = true;
      for (const { cut } of server.connections) cut();
    }
    if (server.isDown) setTimeout(() => void this.#checkHealth(server), downProbeMs).unref();
  }

  /**
   * Also `gone` when it stays unhealthy while others respond quickly. If none responds, this machine is slow or
   * partitioned.
   */
  async #healthOf(server: KnownServer): Promise<Health> {
    const others = [...this.#servers.values()].filter((other) => other !== server);
    for (let probes = 1; ; probes++) {
      const asked = others.map((other) => this.#msUntilReady(other));
      const health = await this.#ask(server);
      if (health === "ready") return health;
      const soonest = Math.min(...(await Promise.all(asked)));
      if (soonest > (health === "gone" ? Number.MAX_VALUE : quickMs)) return "unwell";
      if (health === "gone" || probes === probesMax) return "gone";
      await new Promise((resolve) => setTimeout(resolve, probeIntervalMs).unref());
    }
  }

  /** Infinity when it is not ready. */
  async #msUntilReady(server: KnownServer): Promise<number> {
    const askedMs = performance.now();
    return (await this.#ask(server)) === "ready" ? performance.now() - askedMs : Number.POSITIVE_INFINITY;
  }
}
