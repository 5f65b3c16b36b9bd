// The API servers as backends of this machine's load balancer. Health checking is passive: a server is probed only when
// a client has been waiting for its response. If it is down and another server is up, its connections are closed so
// that clients fail over immediately. One that is only slow gets no new connections, but keeps its open ones: their clients
// would not learn the outcome of their writes.
import { nextBackoffMs } from "@keelson/base";
import type { Backend, Relayed } from "@keelson/supervisor";
import { hostOf } from "../api/server-addresses.ts";
import type { AskHealth, Health } from "./ask-api-server.ts";

/** A response that takes longer triggers a health check. */
const silenceMs = 300;
/** Further checks for the same wait back off up to this, because some HTTP/2 frames get no response at all. */
const silenceMaxMs = 5_000;
const checkEveryMs = 50;
/**
 * Probes before giving up on a server that accepts connections: it may be overloaded, and closing loses in-flight
 * responses.
 */
const probesMax = 3;
const probeIntervalMs = 250;
/** If the other servers take longer than this, all of them are slow. */
const quickMs = 250;
/** How often a server that is down is probed again, while it is in the list. */
const downProbeMs = 1_000;

type KnownServer = {
  readonly host: string;
  readonly port: number;
  readonly connections: Set<OpenConnection>;
  isDown: boolean;
  isProbing: boolean;
  /** Whether it has passed a health check too late, since the current probes began. */
  hasPassedLate: boolean;
  nextProbe?: NodeJS.Timeout;
};

type OpenConnection = {
  readonly cut: () => void;
  /** When the next health check is due. Undefined unless the client is waiting for a response. */
  checkAtMs: number | undefined;
  backoffMs: number;
};

export type ApiServersOptions = {
  readonly ask: AskHealth;
  /** The host of the local API server. It is preferred, so that losing another machine loses no local request. */
  readonly own: string;
  /** Told why connections are closed, since their clients only see that they end. */
  readonly say: (text: string) => void;
};

/** A server that stays unwell while others respond quickly is `slow` if it passes a check late, and otherwise `stuck`. */
type Verdict = Health | "slow" | "stuck";

export class ApiServers {
  readonly #ask: AskHealth;
  readonly #say: (text: string) => void;
  readonly #own: string;
  readonly #servers = new Map<string, KnownServer>();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  #isCutOff = false;

  constructor({ ask, own, say }: ApiServersOptions, addresses: readonly string[]) {
    this.#ask = ask;
    this.#say = say;
    this.#own = own;
    this.set(addresses);
  }

  get addresses(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /**
   * A client waits for a server that is gone, and no other is ready. Its connections then stay open, since there is nothing to
   * fail over to, so a watch does not notice.
   */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  /** `host:port` of each server. Existing connections to other servers stay open. */
  set(addresses: readonly string[]): void {
    for (const address of this.addresses) if (!addresses.includes(address)) this.#servers.delete(address);
    for (const address of addresses) if (!this.#servers.has(address)) this.#servers.set(address, serverAt(address));
  }

  /**
   * Adds a server that may no longer exist. It is down until it passes a health check, because each connection that is
   * sent to a lost machine waits for a timeout.
   */
  addUnconfirmed(address: string): void {
    const server = { ...serverAt(address), isDown: true };
    this.#servers.set(address, server);
    void this.#checkHealth(server);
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
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.cutAll();
  }

  /** Clients reconnect and relist. */
  cutAll(): void {
    for (const { connections } of this.#servers.values()) for (const { cut } of connections) cut();
  }

  #watch(server: KnownServer, { client, upstream, cut }: Relayed): void {
    const open: OpenConnection = { cut, checkAtMs: undefined, backoffMs: silenceMs };
    server.connections.add(open);
    client.on("data", () => {
      open.checkAtMs = Math.min(open.checkAtMs ?? Number.POSITIVE_INFINITY, performance.now() + silenceMs);
      open.backoffMs = silenceMs;
      this.#timer ??= setInterval(() => this.#checkWaiting(), checkEveryMs).unref();
    });
    upstream.on("data", () => {
      open.checkAtMs = undefined;
      this.#isCutOff = false;
    });
    client.once("close", () => server.connections.delete(open));
  }

  /** Runs only while a client is waiting for a response. */
  #checkWaiting(): void {
    const nowMs = performance.now();
    let waiting = 0;
    for (const server of this.#servers.values()) {
      const checks = [...server.connections].flatMap(({ checkAtMs }) => checkAtMs ?? []);
      waiting += checks.length;
      if (checks.some((atMs) => atMs <= nowMs)) void this.#checkHealth(server);
    }
    if (waiting > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #checkHealth(server: KnownServer): Promise<void> {
    if (this.#isClosed || server.isProbing || ![...this.#servers.values()].includes(server)) return;
    clearTimeout(server.nextProbe);
    server.isProbing = true;
    const isUnused = server.isDown && server.connections.size === 0;
    const health = await (isUnused ? this.#ask(server) : this.#healthOf(server));
    server.isProbing = false;
    if (health === "ready") {
      server.isDown = false;
      this.#isCutOff = false;
      for (const open of server.connections) postponeCheck(open);
    } else if (health === "slow") server.isDown = true;
    else if (health !== "unwell") this.#leave(server, health);
    if (server.isDown) server.nextProbe = setTimeout(() => void this.#checkHealth(server), downProbeMs).unref();
  }

  #leave(server: KnownServer, verdict: "gone" | "stuck"): void {
    const { connections, host, port } = server;
    server.isDown = true;
    if (connections.size === 0) return;
    const cause = verdict === "gone" ? "cannot be reached" : `has failed ${probesMax} health checks in a row`;
    this.#say(`the API server at ${host}:${port} ${cause}; closing its connections, so that clients use another`);
    for (const { cut } of connections) cut();
  }

  /** Never worse than `unwell` if no other server responds: then this machine is slow or partitioned. */
  async #healthOf(server: KnownServer): Promise<Verdict> {
    const others = [...this.#servers.values()].filter((other) => other !== server);
    server.hasPassedLate = false;
    for (let probes = 1; ; probes++) {
      const soonest = this.#msUntilOneIsReady(others);
      const health = await this.#ask(server, () => void (server.hasPassedLate = true));
      if (health === "ready") return health;
      const soonestMs = await soonest;
      if (health === "gone") this.#isCutOff = soonestMs === Number.POSITIVE_INFINITY;
      if (soonestMs > (health === "gone" ? Number.MAX_VALUE : quickMs)) return "unwell";
      if (health === "gone") return health;
      if (probes === probesMax) return server.hasPassedLate ? "slow" : "stuck";
      await new Promise((resolve) => setTimeout(resolve, probeIntervalMs).unref());
    }
  }

  /** Does not wait for the slower ones, which may depend on the same lost machine. Infinity when none is ready. */
  #msUntilOneIsReady(servers: readonly KnownServer[]): Promise<number> {
    const askedMs = performance.now();
    const { promise, resolve } = Promise.withResolvers<number>();
    const asked = servers.map(async (server) => {
      if ((await this.#ask(server)) === "ready") resolve(performance.now() - askedMs);
    });
    return Promise.race([promise, Promise.all(asked).then(() => Number.POSITIVE_INFINITY)]);
  }
}

function serverAt(address: string): KnownServer {
  const port = Number(address.slice(address.lastIndexOf(":") + 1));
  return { host: hostOf(address), port, connections: new Set(), isDown: false, isProbing: false, hasPassedLate: false };
}

function postponeCheck(open: OpenConnection): void {
  if (open.checkAtMs === undefined) return;
  open.checkAtMs = performance.now() + open.backoffMs;
  open.backoffMs = nextBackoffMs(open.backoffMs, silenceMs, silenceMaxMs);
}
