// The cluster DNS service: watches Services and EndpointSlices, serves their records, and publishes itself as Service
// kube-dns. While the API server is unavailable it serves from its cache.
import { type EndpointSlice, resources, type Service as ServiceObject } from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import { createPrng, toHex } from "@keelson/base";
import {
  Answerer,
  ClusterZone,
  type ForwardedQuery,
  responseForClient,
  refuse,
  responseCode,
  type Transport,
} from "@keelson/dns";
import type {
  ByteStream,
  Clock,
  ConnectionListener,
  Connections,
  DatagramPeer,
  Datagrams,
  DatagramSocket,
  Entropy,
  NetProbe,
  OwnedScope,
  Telemetry,
} from "@keelson/ports";
import { type ApiClient, createInformers, type Informers, publish, type Publisher } from "@keelson/control";
import type { Service } from "@keelson/process";
import { Clients } from "./clients.ts";
import type { DnsConfig } from "./config.ts";
import { drainMs, portTriesMax, streamClientsMax } from "./limits.ts";
import { AnswerCounts } from "./metrics.ts";
import { type Answer, serveStream } from "./stream-clients.ts";
import { Upstream } from "./upstream.ts";

export type DnsWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly datagrams: Datagrams;
  readonly connections: Connections;
  /** With it, the endpoints of instances that no longer answer are removed. */
  readonly netProbe?: NetProbe | undefined;
  /** The nodes that this machine cannot reach. */
  readonly avoidance?: Avoidance;
  /** Closed with the service. */
  readonly client: ApiClient;
  /** Reads pods, if `client` may not. Closed with the service. */
  readonly podsClient?: ApiClient | undefined;
  /** The addresses of this host's interfaces, whose queries are answered. */
  readonly ownAddresses?: () => readonly string[];
  /** Identifies this instance among its replicas; stable across restarts. */
  readonly instance: string;
  /** The upstream servers; called for each forwarded query. */
  readonly servers: () => readonly DatagramPeer[];
};

/** The address and the informers are exposed for tests and embedding programs. */
export type DnsService = Service & { readonly informers: Informers; readonly address: string };

export function createDnsService(world: DnsWorld, config: DnsConfig): DnsService {
  return new DnsServer(world, config);
}

class DnsServer implements DnsService {
  readonly #world: DnsWorld;
  readonly #config: DnsConfig;
  readonly #answerer: Answerer;
  readonly #upstream: Upstream | undefined;
  readonly #counts: AnswerCounts;
  readonly #clients: Clients;
  readonly informers: Informers;
  #socket: DatagramSocket | undefined;
  #listener: ConnectionListener | undefined;
  #publisher: Publisher | undefined;

  constructor(world: DnsWorld, config: DnsConfig) {
    const { client, clock, entropy, telemetry } = world;
    this.#world = world;
    this.#config = config;
    const prng = createPrng(toHex(entropy.bytes(8)));
    this.informers = createInformers({ client, clock, prng, logger: telemetry.logger });
    const zone = new ClusterZone({
      domain: config.clusterDomain,
      serverAddresses: config.clusterDns === undefined ? [] : [config.clusterDns],
    });
    followCluster(this.informers, zone);
    const { scope, podsClient = client, ownAddresses = () => [] } = world;
    const { logger } = telemetry;
    // Apart from the others, so that the server is ready also if it may not read pods.
    const podInformers = (): Informers => {
      const informers = createInformers({ client: podsClient, clock, prng: prng.fork("pods"), logger });
      informers.start(scope);
      return informers;
    };
    const sources = { informers: this.informers, podInformers, ownAddresses };
    this.#clients = new Clients({ clock, logger, scope, ...sources }, config.allowedCidrs);
    const { avoidance } = world;
    avoidance?.onChange(() => zone.avoid(avoidance.nodes));
    this.#upstream = config.forward === undefined ? undefined : new Upstream(world, world.servers);
    this.#counts = new AnswerCounts(telemetry.metrics, () => this.#upstream?.openCount ?? 0);
    this.#answerer = new Answerer({ zone, isRecursive: this.#upstream !== undefined });
  }

  get address(): string {
    return this.#socket?.address ?? "";
  }

  /** Listens only after the informers have synced; before that, every name would get NXDOMAIN. */
  async start(): Promise<void> {
    const { scope } = this.#world;
    this.informers.start(scope);
    await this.informers.synced();
    if (scope.stopped) return;
    for (let tries = 1; !(await this.#listens(tries)); tries++);
    this.#publish();
  }

  /**
   * Listens for UDP and TCP on the same port. False if a free port was requested and the chosen one is taken for TCP.
   */
  async #listens(tries: number): Promise<boolean> {
    const { connections, datagrams, scope } = this.#world;
    const { listenAddress, port } = this.#config;
    const host = listenAddress.includes(":") ? `[${listenAddress}]` : listenAddress;
    const socket = await datagrams.open(`${host}:${port}`, (bytes, from) => this.#serve(socket, bytes, from));
    try {
      this.#listener = await connections.listen(socket.address, streamClientsMax, (stream, from) =>
        scope.run("client", () => this.#serveConnection(stream, from)),
      );
    } catch (error) {
      await socket.close();
      if (port !== 0 || tries >= portTriesMax) throw error;
      return false;
    }
    this.#socket = socket;
    return true;
  }

  async stop(): Promise<void> {
    const { clock, scope } = this.#world;
    if (this.#publisher !== undefined) {
      await this.#publisher.withdraw();
      await new Promise<void>((resolve) => void clock.after(drainMs, resolve));
    }
    await this.#listener?.close();
    await scope.stop();
    await this.#socket?.close();
    this.#world.client.close();
    this.#world.podsClient?.close();
  }

  notReady(): readonly string[] {
    return [
      ...this.informers.unsynced().map((resource) => `${resource} not in sync`),
      ...(this.#publisher?.isPublished === false ? ["not published as a Service"] : []),
    ];
  }

  async #serveConnection(stream: ByteStream, from: string): Promise<void> {
    const { clock, scope } = this.#world;
    if (!this.#clients.allows(from) && !(await this.#clients.allowsSoon(from))) return stream.cut();
    // A connection may have many queries queued, and a shutdown must not wait for each to be forwarded.
    const answer: Answer = (query) => (scope.stopped ? undefined : this.#answer(query, "stream"));
    await serveStream(stream, clock, answer);
  }

  /** A stranger gets no response, not even REFUSED: its source address may be that of a victim. */
  #serve(socket: DatagramSocket, bytes: Uint8Array, from: DatagramPeer): void {
    if (this.#clients.allows(from.address)) return this.#respond(socket, bytes, from);
    this.#world.scope.run("unknown client", async () => {
      if (await this.#clients.allowsSoon(from.address)) this.#respond(socket, bytes, from);
    });
  }

  #respond(socket: DatagramSocket, bytes: Uint8Array, from: DatagramPeer): void {
    const answer = this.#answer(bytes, "datagram");
    if (answer instanceof Uint8Array) socket.send(answer, from);
    else if (answer !== undefined) this.#world.scope.run("forward query", async () => socket.send(await answer, from));
  }

  #answer(bytes: Uint8Array, transport: Transport): Uint8Array | Promise<Uint8Array> | undefined {
    const found = this.#answerer.answer(bytes, transport);
    if (found === undefined) return undefined;
    const answer = found instanceof Uint8Array ? found : this.#forward(found, bytes, transport);
    if (answer instanceof Uint8Array) return this.#counted(answer, transport);
    return answer.then((late) => this.#counted(late, transport));
  }

  #counted(answer: Uint8Array, transport: Transport): Uint8Array {
    this.#counts.count(answer, transport);
    return answer;
  }

  #forward(forwarded: ForwardedQuery, bytes: Uint8Array, transport: Transport): Uint8Array | Promise<Uint8Array> {
    if (this.#upstream === undefined) return refuse(bytes, responseCode.refused, forwarded.query);
    const failed = (): Uint8Array => refuse(bytes, responseCode.serverFailure, forwarded.query);
    const answer = this.#upstream.ask(forwarded);
    if (!(answer instanceof Promise))
      return answer === undefined ? failed() : responseForClient(answer, forwarded, bytes, transport);
    return answer.then((late) =>
      late === undefined ? failed() : responseForClient(late, forwarded, bytes, transport),
    );
  }

  #publish(): void {
    const { advertiseAddress, clusterDns } = this.#config;
    const { client, clock, instance, netProbe, scope, telemetry } = this.#world;
    const peers = netProbe && { probe: netProbe, slices: this.informers.of<EndpointSlice>(resources.endpointslices) };
    if (advertiseAddress === undefined) return;
    const realPort = Number(/:(\d+)$/.exec(this.address)?.[1]);
    this.#publisher = publish({ client, clock, logger: telemetry.logger, peers }, scope, {
      namespace: "kube-system",
      name: "kube-dns",
      labels: { "k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS" },
      clusterIp: clusterDns,
      ports: [
        { name: "dns", protocol: "UDP", port: 53, realPort },
        { name: "dns-tcp", protocol: "TCP", port: 53, realPort },
      ],
      address: advertiseAddress,
      instance,
    });
  }
}

function followCluster(informers: Informers, zone: ClusterZone): void {
  informers.of<ServiceObject>(resources.services).onChange(({ key, object }) => zone.setService(key, object));
  informers.of<EndpointSlice>(resources.endpointslices).onChange(({ key, object }) => zone.setSlice(key, object));
}
