// The ingress controller: watches Ingresses and the objects they refer to, and proxies requests to pods. A route change
// affects only new requests and closes no connection.
import {
  type EndpointSlice,
  type Ingress,
  type IngressClass,
  objectKey,
  joinHostPort,
  resources,
  type Secret,
  type Service as ServiceObject,
  specialRangeOf,
} from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import { createPrng, toHex } from "@keelson/base";
import type {
  Clock,
  Entropy,
  HttpListener,
  HttpRelay,
  NetProbe,
  OwnedScope,
  Telemetry,
  ServerCertificate,
} from "@keelson/ports";
import {
  type ApiClient,
  createEventRecorder,
  createInformers,
  type EventRecorder,
  type Informer,
  type Informers,
  publish,
  type Publisher,
} from "@keelson/control";
import type { Service } from "@keelson/process";
import { AnnotationEvents } from "./annotation-events.ts";
import type { IngressConfig } from "./config.ts";
import { type GatewayLoader, loadGatewaysWhenInstalled } from "./gateway-loader.ts";
import { notFound, RequestProxy, type Scheme } from "./request-proxy.ts";
import { ensureClass, isOurs } from "./ingress-class.ts";
import { connectionsMax, drainMs, shutdownDelayMs, statusRetryMs } from "./limits.ts";
import { Certificates, usedFieldsOfSecret } from "./routes/certificates.ts";
import { byService, Endpoints, serviceOfSlice } from "./routes/endpoints.ts";
import { RouteTable } from "./routes/route-table.ts";
import { ingressService, type ServedAddresses, servedAddresses } from "./served-addresses.ts";
import { writeStatuses } from "./status-writer.ts";

export type IngressWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly relay: HttpRelay;
  /** With it, the endpoints of instances that no longer answer are removed. */
  readonly netProbe?: NetProbe | undefined;
  /** The nodes that this machine cannot reach. */
  readonly avoidance?: Avoidance;
  /** Closed with the service. */
  readonly client: ApiClient;
  /** Identifies this instance among its replicas; stable across restarts. */
  readonly instance: string;
  /** Served for hosts without a TLS Secret. */
  readonly defaultCertificate: ServerCertificate | undefined;
};

/** The addresses and the informers are exposed for tests and embedding programs. */
export type IngressService = Service & {
  readonly informers: Informers;
  readonly addresses: Readonly<Record<Scheme, string>>;
};

export function createIngressService(world: IngressWorld, config: IngressConfig): IngressService {
  return new IngressServer(world, config);
}

class IngressServer implements IngressService {
  readonly #world: IngressWorld;
  readonly #config: IngressConfig;
  readonly informers: Informers;
  readonly #ingresses: Informer<Ingress>;
  readonly #classes: Informer<IngressClass>;
  readonly #secrets: Informer<Secret>;
  readonly #services: Informer<ServiceObject>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #proxy: RequestProxy;
  readonly #listeners: HttpListener[] = [];
  #publisher: Publisher | undefined;
  #gateways: GatewayLoader | undefined;
  /** Rebuilt lazily after a change. */
  #routes: RouteTable | undefined;
  #certificates: Certificates | undefined;

  constructor(world: IngressWorld, config: IngressConfig) {
    const { client, clock, entropy, telemetry } = world;
    this.#world = world;
    this.#config = config;
    const prng = createPrng(toHex(entropy.bytes(8)));
    this.informers = createInformers({ client, clock, prng, logger: telemetry.logger });
    this.#ingresses = this.informers.of<Ingress>(resources.ingresses);
    this.#classes = this.informers.of<IngressClass>(resources.ingressclasses);
    this.#secrets = this.informers.of<Secret>(resources.secrets, { transform: usedFieldsOfSecret });
    this.#services = this.informers.of<ServiceObject>(resources.services);
    this.#slices = this.informers.of<EndpointSlice>(resources.endpointslices, {
      indexes: { [byService]: serviceOfSlice },
    });
    for (const informer of [this.#ingresses, this.#classes] as const)
      (informer as Informer<Ingress>).onChange(() => {
        this.#routes = undefined;
        this.#certificates = undefined;
      });
    this.#secrets.onChange(({ object, previous }) => {
      if ((object?.data ?? previous?.data) !== undefined) this.#certificates = undefined;
    });
    this.#proxy = new RequestProxy({
      clock,
      metrics: telemetry.metrics,
      endpoints: new Endpoints({ services: this.#services, slices: this.#slices, clock, avoidance: world.avoidance }),
      find: (host, path) => (this.#routes ??= new RouteTable(this.#ours())).find(host, path),
      fallback: (request) => this.#gateways?.sharedPorts()?.route(request) ?? notFound,
      isForwardingNode: (address) =>
        [
          config.externalIps,
          this.#services.get(objectKey(ingressService.namespace, ingressService.name))?.spec?.externalIPs,
        ].some((addresses) => addresses?.includes(address)),
      newRequestId: () => toHex(entropy.bytes(16)),
      bodyBytesMax: config.bodyBytesMax,
    });
  }

  get addresses(): Readonly<Record<Scheme, string>> {
    const [http, https] = this.#listeners;
    return { http: http?.address ?? "", https: https?.address ?? "" };
  }

  /** Accepts requests only after the informers have synced; before that, every request would get 404. */
  async start(): Promise<void> {
    const { client, clock, entropy, scope, telemetry } = this.#world;
    this.informers.start(scope);
    await this.informers.synced();
    if (scope.stopped) return;
    const { httpPort, httpsPort } = this.#config;
    await this.#listen("http", httpPort);
    await this.#listen("https", httpsPort);
    const { secondaryAddress } = this.#config;
    if (secondaryAddress !== undefined)
      for (const scheme of ["http", "https"] as const)
        await this.#listen(scheme, this.#portOf(scheme), secondaryAddress);
    this.#publisher = this.#publish();
    this.#keepClassAndStatuses();
    const prng = createPrng(toHex(entropy.bytes(8)));
    const recorder = createEventRecorder({ client, clock, prng, scope, logger: telemetry.logger });
    this.#reportProblems(recorder);
    this.#gateways = this.#serveGateways(recorder);
  }

  async stop(): Promise<void> {
    const { client, clock, relay, scope } = this.#world;
    if (this.#publisher !== undefined) {
      await Promise.all([this.#publisher.withdraw(), this.#gateways?.withdraw()]);
      await new Promise<void>((resolve) => void clock.after(shutdownDelayMs, resolve));
    }
    await Promise.all([...this.#listeners.map((listener) => listener.close(drainMs)), this.#gateways?.close()]);
    await scope.stop();
    relay.close();
    client.close();
  }

  notReady(): readonly string[] {
    return [
      ...this.informers.unsynced().map((resource) => `${resource} not in sync`),
      ...(this.#publisher?.isPublished === false ? ["not published as a Service"] : []),
    ];
  }

  #ours(): readonly Ingress[] {
    const classes = this.#classes.list();
    return this.#ingresses.list().filter((ingress) => isOurs(ingress, classes));
  }

  #listenHost(): string {
    const { listenAddress } = this.#config;
    return listenAddress.includes(":") ? `[${listenAddress}]` : listenAddress;
  }

  #portOf(scheme: Scheme): number {
    return Number(/:(\d+)$/.exec(this.addresses[scheme])?.[1]);
  }

  async #listen(scheme: Scheme, port: number, listenAddress = this.#config.listenAddress): Promise<void> {
    const listener = await this.#world.relay.listen(
      {
        address: joinHostPort(listenAddress, port),
        certificateFor: scheme === "http" ? undefined : (name) => this.#certificateFor(name),
        // For the GRPCRoutes of Gateways.
        acceptsH2c: this.#config.floatingIp !== undefined,
        connectionsMax,
      },
      (exchange) => this.#proxy.serve(exchange, scheme),
    );
    this.#listeners.push(listener);
  }

  #certificateFor(name: string): ServerCertificate | undefined {
    this.#certificates ??= new Certificates(this.#ours(), (key) => this.#secrets.get(key));
    return (
      this.#certificates.for(name) ??
      this.#gateways?.sharedPorts()?.certificateFor(name) ??
      this.#world.defaultCertificate
    );
  }

  #keepClassAndStatuses(): void {
    const { client, scope, telemetry } = this.#world;
    const { advertiseAddress, externalIps, ingressClass } = this.#config;
    scope.run("ingress class", async () => {
      while (!scope.stopped && !(await ensureClass(client, ingressClass, telemetry.logger)))
        await scope.sleep(statusRetryMs);
    });
    const served = (): ServedAddresses =>
      advertiseAddress === undefined ? { addresses: externalIps, isComplete: false } : servedAddresses(this.#slices);
    const statuses = writeStatuses(
      {
        client,
        clock: this.#world.clock,
        prng: createPrng(toHex(this.#world.entropy.bytes(8))),
        logger: telemetry.logger,
        ingresses: this.#ingresses,
        isOurs: (ingress) => isOurs(ingress, this.#classes.list()),
        served,
      },
      scope,
    );
    this.#ingresses.onChange(statuses.wake);
    this.#classes.onChange(statuses.wake);
    this.#slices.onChange(({ key }) => {
      if (key.startsWith(`${ingressService.namespace}/${ingressService.name}-`)) statuses.wake();
    });
  }

  #serveGateways(recorder: EventRecorder): GatewayLoader | undefined {
    const { advertiseAddress: address, gatewayClass: className = "keelson", gatewayPorts, nodeName } = this.#config;
    if (address === undefined) return undefined;
    const { client, clock, entropy, relay, scope, telemetry } = this.#world;
    const informers = { services: this.#services, secrets: this.#secrets, slices: this.#slices };
    const prng = createPrng(toHex(entropy.bytes(8)));
    return loadGatewaysWhenInstalled(
      { ...informers, client, clock, prng, relay, recorder, logger: telemetry.logger, proxy: this.#proxy },
      {
        className,
        address,
        nodeName,
        httpPort: this.#portOf("http"),
        host: this.#listenHost(),
        range: gatewayPorts,
        floatingIp: this.#config.floatingIp,
      },
      scope,
    );
  }

  #reportProblems(recorder: EventRecorder): void {
    const events = new AnnotationEvents(recorder);
    const reportAll = (): void => {
      for (const ingress of this.#ours()) events.report(ingress);
    };
    reportAll();
    this.#classes.onChange(reportAll);
    this.#ingresses.onChange(({ key, object }) => {
      if (object !== undefined && isOurs(object, this.#classes.list())) events.report(object);
      else events.forget(key);
    });
  }

  #publish(): Publisher | undefined {
    const { advertiseAddress, externalIps, nodeName } = this.#config;
    if (advertiseAddress === undefined) return undefined;
    const { client, clock, instance, netProbe, scope, telemetry } = this.#world;
    const peers = netProbe && { probe: netProbe, slices: this.#slices };
    return publish({ client, clock, logger: telemetry.logger, peers }, scope, {
      ...ingressService,
      labels: { "app.kubernetes.io/name": "keelson-ingress" },
      // Machines that share a host have loopback addresses, which no Service may claim.
      externalIps: externalIps.filter((ip) => specialRangeOf(ip) === undefined),
      ports: [
        { name: "http", protocol: "TCP", port: 80, realPort: this.#portOf("http") },
        { name: "https", protocol: "TCP", port: 443, realPort: this.#portOf("https") },
      ],
      address: advertiseAddress,
      secondaryAddress: this.#config.secondaryAddress,
      nodeName,
      instance,
    });
  }
}
