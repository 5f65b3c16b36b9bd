// The Service proxy: watches Services and their endpoints, and keeps this node's forwarding rules in sync.
import { createPrng, type Prng, productVersion, toHex } from "@keelson/base";
import { resetTableName, serviceTable } from "@keelson/netrules";
import type { Clock, Entropy, HttpClient, HttpServer, OwnedScope, Programs, Scope, Telemetry } from "@keelson/ports";
import {
  createApiClient,
  meterHttpClient,
  createEventRecorder,
  createInformers,
  type ApiClient,
  type ClientConfig,
  type EventRecorder,
  type Informers,
} from "@keelson/control";
import { isLoopbackClient, monitorNftables, type Service, type ZPages } from "@keelson/process";
import { missedNodesPath, reportPath as reachabilityPath } from "@keelson/reachability";
import { guardTable } from "./announcer/input-guard.ts";
import { Announcer } from "./announcer/announcer.ts";
import { reportPath } from "./announcer/peers.ts";
import type { ProxyConfig } from "./config.ts";
import { Departures, type Departure } from "./departures.ts";
import { ConntrackCleaner } from "./conntrack-cleaner.ts";
import type { Forwarder } from "./forwarder.ts";
import { HttpPorts, type Answer, type Responder } from "./http-ports.ts";
import { healthAnswer, ServiceHealth } from "./node-health.ts";
import { askPeers, departurePath, portOf } from "./peer-proxies.ts";
import { createProxyMetrics } from "./proxy-metrics.ts";
import { resetAfterMsDefault } from "./reachability/limits.ts";
import { NodeMonitor, type ProbePorts } from "./reachability/monitor.ts";
import { ReportFeed } from "./reachability/report-feed.ts";
import { Verdicts } from "./reachability/verdicts.ts";
import { RuleLoop } from "./rule-loop.ts";
import { ServiceView } from "./service-view.ts";

export type ProxyWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly httpClient: HttpClient;
  readonly httpServer: HttpServer;
  /** The API servers' addresses and this process's credentials. */
  readonly api: ClientConfig;
  readonly programs: Programs;
  readonly forwarder: Forwarder;
  readonly hostname: string;
  /** Without them, no node is avoided. */
  readonly probes?: ProbePorts;
  /** /statusz, /flagz and /configz, for loopback clients of the metrics port. */
  readonly zPages?: ZPages | undefined;
};

/** A proxy; its rules stay when it stops. */
export function createProxyService(world: ProxyWorld, config: ProxyConfig): Service {
  return new Proxy(world, config);
}

class Proxy implements Service {
  readonly #world: ProxyWorld;
  readonly #config: ProxyConfig;
  readonly #client: ApiClient;
  readonly #informers: Informers;
  readonly #view: ServiceView;
  readonly #departures: Departures;
  readonly #rules: RuleLoop;
  readonly #announcer: Announcer;
  readonly #ports: HttpPorts;
  readonly #reachability: ReportFeed;
  readonly #monitor: NodeMonitor | undefined;
  readonly #serviceHealth = new ServiceHealth();

  constructor(world: ProxyWorld, config: ProxyConfig) {
    const { clock, telemetry } = world;
    const { logger } = telemetry;
    const chance = createPrng(toHex(world.entropy.bytes(8)));
    this.#world = world;
    this.#config = config;
    this.#client = createApiClient({
      http: meterHttpClient(world.httpClient, world.telemetry.metrics, clock),
      clock,
      config: world.api,
      userAgent: `keelson-proxy/${productVersion}`,
      preferredServer: chance.below(64),
    });
    this.#informers = createInformers({ client: this.#client, clock, prng: chance.fork("informers"), logger });
    const nodeName = config.nodeName ?? world.hostname.toLowerCase();
    this.#view = new ServiceView(this.#informers, nodeName, () => this.#rules.wake(), {
      reservedPorts: config.reservedPorts,
      onReserved: ({ name }) =>
        logger.log("warn", "a Service claims a reserved port of a node; that address is not forwarded", { name }),
    });
    const peers = { http: world.httpClient, peers: () => this.#view.node.peers, healthAddress: config.healthAddress };
    this.#departures = new Departures({
      clock,
      scope: world.scope,
      view: this.#view,
      wake: () => this.#rules.wake(),
      askOthers: (uid) => askPeers(peers, uid),
    });
    this.#ports = new HttpPorts({ httpServer: world.httpServer, clock, logger });
    this.#rules = new RuleLoop({
      clock,
      logger,
      metrics: createProxyMetrics(telemetry.metrics),
      view: this.#view,
      forwarder: world.forwarder,
      flows: new ConntrackCleaner(world.programs, logger),
      departures: this.#departures,
      checkPeriodMs: config.checkPeriodMs,
      nodePortAddresses: config.nodePortAddresses,
      onChanges: (changes) => {
        if (this.#serviceHealth.note(changes)) this.#openPorts();
      },
    });
    const events = { client: this.#client, clock, prng: chance.fork("events"), logger, scope: world.scope };
    const recorder = createEventRecorder({ ...events, host: nodeName });
    this.#reachability = new ReportFeed(clock, toHex(world.entropy.bytes(4)));
    this.#monitor = this.#createMonitor({ nodeName, recorder, prng: chance.fork("probes") });
    this.#announcer = new Announcer({
      clock,
      logger,
      programs: world.programs,
      http: world.httpClient,
      netProbe: world.probes?.netProbe,
      recorder,
      informers: this.#view.informers,
      nodeName,
      healthAddress: config.healthAddress,
      guardsInput: world.forwarder.mode === "nftables",
      isForwarding: () => this.#rules.health.isHealthy,
    });
  }

  start(): Promise<void> {
    const { scope } = this.#world;
    this.#openPorts();
    this.#informers.start(scope);
    scope.run("ports", (own) => this.#ports.run(own));
    scope.run("nftables monitor", (own) => this.#followKernel(own));
    scope.run("rules", async (own) => {
      // Keep the previous proxy's rules until the informers have synced; a partial view would drop Services.
      await this.#informers.synced();
      if (this.#monitor === undefined) this.#reachability.publish({ nodes: [] });
      else this.#monitor.start(own);
      own.run("announcer", (announcing) => this.#announcer.run(announcing));
      await this.#rules.run(own);
    });
    return Promise.resolve();
  }

  async stop(): Promise<void> {
    await this.#world.scope.stop();
    this.#client.close();
  }

  notReady(): readonly string[] {
    return [
      ...(this.#rules.problem === undefined ? [] : [this.#rules.problem]),
      ...this.#informers.unsynced().map((resource) => `${resource} not in sync`),
    ];
  }

  /** Restores the proxy's tables as soon as another program has changed them. */
  #followKernel(scope: Scope): Promise<void> {
    const { forwarder, programs, telemetry } = this.#world;
    const { logger } = telemetry;
    const onChange = (table: string): void => {
      const [, name] = table.split(" ");
      if (table === guardTable) this.#announcer.restoreGuard();
      else if (table === resetTableName) this.#monitor?.restoreResetTable();
      else if (forwarder.mode === "nftables" && name === serviceTable) {
        logger.log("warn", "the proxy rules were changed externally; rewriting them", { table });
        this.#rules.rewrite();
      }
      // These tables are shared, and iptables cannot mark our own writes, so only a comparison can tell.
      else if (forwarder.mode === "iptables" && (name === "nat" || name === "filter")) this.#rules.check();
    };
    const onListening = (): void => {
      this.#announcer.restoreGuard();
      this.#monitor?.restoreResetTable();
      this.#rules.check();
    };
    return monitorNftables({ programs, logger, onChange, onListening }, scope);
  }

  #createMonitor(parts: { nodeName: string; recorder: EventRecorder; prng: Prng }): NodeMonitor | undefined {
    const { clock, httpClient: http, probes, programs, telemetry } = this.#world;
    if (probes === undefined || this.#config.avoidsUnreachableNodes === false) return undefined;
    const view = this.#view;
    const verdicts = new Verdicts({
      ...parts,
      clock,
      telemetry,
      nodes: view.node.informer,
      feed: this.#reachability,
      onChange: (nodes) => {
        view.avoid(nodes);
        this.#rules.wake();
      },
    });
    const healthPort = portOf(this.#config.healthAddress);
    const { resetAfterMs = resetAfterMsDefault } = this.#config;
    const ports = { ...probes, clock, http, programs, telemetry };
    return new NodeMonitor({ ...ports, ...parts, view, verdicts, healthPort, resetAfterMs });
  }

  #openPorts(): void {
    const { clock, forwarder, telemetry } = this.#world;
    const { healthAddress, metricsAddress } = this.#config;
    const departures = this.#departures;
    const state = (path: string): Answer =>
      healthAnswer(path, this.#rules.health, { nowMs: clock.wallMs(), isLeaving: this.#view.node.isLeaving });
    // The answers at these paths name nodes.
    const isInside = (address: string | undefined): boolean =>
      isLoopbackClient(address) || this.#view.node.isNodeAddress(address ?? "");
    const forbidden = { status: 403, body: "only for the cluster's nodes\n" };
    const health: Responder = async (path, { remoteAddress }) => {
      if (path === missedNodesPath && !isInside(remoteAddress)) return forbidden;
      if (path === reportPath) return { status: 200, body: JSON.stringify(this.#announcer.report) };
      if (path === missedNodesPath) return { status: 200, body: this.#monitor?.witnesses.missedText ?? "" };
      return path.startsWith(departurePath) ? departureAnswer(await departures.fromHere(podOf(path))) : state(path);
    };
    // On loopback, where the kubelet asks for the whole cluster.
    const metrics: Responder = async (path, { headers, query, remoteAddress }) => {
      if (path === reachabilityPath)
        return isInside(remoteAddress) ? await this.#reachability.answer(query) : forbidden;
      if (path === "/metrics") return { status: 200, body: telemetry.metrics.expose() };
      if (path.startsWith(departurePath)) return departureAnswer(await departures.fromEverywhere(podOf(path)));
      const zPages = isLoopbackClient(remoteAddress) ? this.#world.zPages : undefined;
      const otherPaths = ["/healthz", "/livez", "/metrics", "/proxyMode"];
      const page = zPages?.({ path, accept: headers["accept"], otherPaths });
      if (page !== undefined) return page;
      return path === "/proxyMode" ? { status: 200, body: forwarder.mode } : state(path);
    };
    this.#ports.set(
      new Map([
        ...this.#serviceHealth.responders(() => this.#rules.health.isHealthy),
        ...(metricsAddress === "" ? [] : [[metricsAddress, metrics] as const]),
        ...(healthAddress === "" ? [] : [[healthAddress, health] as const]),
      ]),
    );
  }
}

function podOf(path: string): string {
  return path.slice(departurePath.length);
}

function departureAnswer(departure: Departure): Answer {
  const status = { closed: 200, unused: 204, "too late": 503 }[departure];
  return { status, body: status === 204 ? "" : `${departure}\n` };
}
