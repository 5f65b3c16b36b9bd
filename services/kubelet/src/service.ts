// The kubelet as a service: adopts what the runtime holds, registers the node, follows the pods bound to it.
import { ipFamily, joinHostPort, resources, type Node, type Pod } from "@keelson/api";
import { assert, createPrng, type Prng, productVersion, toHex } from "@keelson/base";
import type { HttpListener, RpcChannel } from "@keelson/ports";
import type { CgroupDriver } from "@keelson/pods";
import {
  createApiClient,
  createEventRecorder,
  createInformers,
  meterHttpClient,
  type ApiClient,
  type Informer,
  type Informers,
} from "@keelson/control";
import type { Service } from "@keelson/process";
import type { Allocatable, NodeDescription, RuntimeHealth } from "@keelson/pods";
import { KubeletAccess } from "./api/access.ts";
import { requireFreePort } from "./api/free-port.ts";
import { openPorts } from "./api/kubelet-ports.ts";
import { ComponentPods } from "./components/component-pods.ts";
import type { KubeletConfig } from "./config.ts";
import { CredentialProviders } from "./credential-providers/credential-providers.ts";
import { type ProviderConfig, readProviders } from "./credential-providers/provider-config.ts";
import { RuntimeCache } from "./cri/runtime-cache.ts";
import { RuntimeClient } from "./cri/runtime-client.ts";
import { checkRuntime, retryUntilDone, waitForRuntime } from "./cri/runtime-health.ts";
import { createFence } from "./fence/create-fence.ts";
import type { NodeFence } from "./fence/node-fence.ts";
import { podsAtWorkMax, parallelPullsMax } from "./limits.ts";
import type { LogShipper } from "./logs/log-shipper.ts";
import { shipLogs } from "./logs/ship-logs.ts";
import { KubeletMetrics } from "./metrics/kubelet-metrics.ts";
import { NodeMetrics } from "./metrics/node-metrics.ts";
import { describeNode, nodeNameOf } from "./node/describe-node.ts";
import { realNode, simulatedNode, type NodeParts, type RealNodeWorld } from "./node/node-parts.ts";
import { followLossReports } from "./node/loss-reports.ts";
import { keepNodeLease } from "./node/node-lease.ts";
import { NodeReporter } from "./node/node-reporter.ts";
import { podCidrSetter } from "./node/runtime-pod-cidr.ts";
import { Semaphore } from "./pods/semaphore.ts";
import { PodManager } from "./pods/pod-manager.ts";
import { otherAddressesOf } from "./node/other-addresses.ts";
import { shutdownLimitMs, stopPodsIfHostStops } from "./shutdown/node-shutdown.ts";
import { followStaticPods } from "./static/static-pods.ts";
import { readTerminationMessage } from "./volumes/termination-message.ts";
import { UsedObjects } from "./volumes/objects.ts";
import type { KubeletWorld } from "./world.ts";

export type { KubeletWorld };

/** Exposes the informers for inspection from outside. */
export type KubeletService = Service & { readonly informers: Informers };

/** A kubelet; its containers go on running when it stops, unless the host is shutting down. */
export function createKubeletService(world: KubeletWorld, config: KubeletConfig): KubeletService {
  return new Kubelet(world, config);
}

class Kubelet implements KubeletService {
  readonly #world: KubeletWorld;
  readonly #config: KubeletConfig;
  readonly #jitter: Prng;
  readonly #nodeName: string;
  readonly #hostIps: readonly string[];
  readonly #client: ApiClient;
  readonly #metrics: KubeletMetrics;
  readonly #channel: RpcChannel;
  readonly #runtime: RuntimeClient;
  readonly #cache: RuntimeCache;
  readonly informers: Informers;
  readonly #pods: Informer<Pod>;
  readonly #reporter: NodeReporter;
  readonly #components: ComponentPods;
  #parts: NodeParts | undefined;
  #providers: readonly ProviderConfig[] = [];
  #manager: PodManager | undefined;
  #fence: NodeFence | undefined;
  #shippers: readonly LogShipper[] = [];
  #api: HttpListener | undefined;
  #node: Node | undefined;
  #health: RuntimeHealth = { name: "unknown", version: "", problem: "container runtime is down" };
  #isShuttingDown = false;

  constructor(world: KubeletWorld, config: KubeletConfig) {
    const { clock, telemetry } = world;
    const { logger } = telemetry;
    const randomness = createPrng(toHex(world.entropy.bytes(8)));
    this.#world = world;
    this.#config = config;
    this.#jitter = randomness.fork("jitter");
    this.#nodeName = nodeNameOf(config, world.machine);
    this.#hostIps = config.nodeIps.length > 0 ? config.nodeIps : ["127.0.0.1"];
    this.#client = createApiClient({
      http: meterHttpClient(world.httpClient, telemetry.metrics, clock),
      clock,
      config: world.api,
      userAgent: `keelson-kubelet/${productVersion}`,
      preferredServer: randomness.below(64),
    });
    this.#metrics = new KubeletMetrics(telemetry.metrics, clock);
    this.#channel = this.#metrics.meterRuntime(world.rpcClient.connect(config.runtimeEndpoint, undefined));
    this.#runtime = new RuntimeClient(
      this.#channel,
      (status) => readTerminationMessage(world.files, status),
      ipFamily(config.nodeIps[0] ?? ""),
    );
    this.informers = createInformers({ client: this.#client, clock, prng: randomness.fork("informers"), logger });
    this.#pods = this.informers.of<Pod>(resources.pods, { fieldSelector: `spec.nodeName=${this.#nodeName}` });
    this.#cache = new RuntimeCache({
      client: this.#runtime,
      clock,
      logger,
      metrics: this.#metrics,
      onChange: (uid) => {
        for (const shipper of this.#shippers) shipper.notice(uid);
        this.#manager?.runtimeChanged(uid);
      },
    });
    this.#components = new ComponentPods({
      ...this.#mirroring(),
      hostIps: this.#hostIps,
      config,
      makePodDirectory: async (uid) => await this.#parts?.volumes.makePodDirectory(uid),
    });
    const setPodCidr = podCidrSetter({ ...world, runtime: this.#runtime }, config.podCidr);
    this.#reporter = new NodeReporter({
      client: this.#client,
      clock,
      logger,
      prng: this.#jitter,
      frequencyMs: config.statusFrequencyMs,
      describe: () => this.#describe(),
      onNode: (node) => {
        this.#node = node;
        setPodCidr(node);
      },
    });
    const running = telemetry.metrics.gauge("kubelet_running_pods", "Number of pod workers on this node.");
    telemetry.metrics.onCollect(() => running.set(this.#manager?.size ?? 0));
  }

  async start(): Promise<void> {
    const { credentialProviders: paths } = this.#config;
    if (paths !== undefined) this.#providers = await readProviders(this.#world.files, paths);
    if (this.#world.serving !== undefined)
      await requireFreePort(this.#world.httpServer, joinHostPort(this.#apiHost(), this.#config.port));
    this.#world.scope.run("begin", () => this.#begin());
  }

  get extraStopMs(): number {
    return shutdownLimitMs(this.#config.shutdownPeriods ?? []);
  }

  async stop(): Promise<void> {
    if (this.extraStopMs > 0) await this.#stopPodsIfHostStops();
    if (!this.#isShuttingDown) await this.#fence?.withdraw();
    const stopped = this.#world.scope.stop();
    // Cancel calls in flight, which would delay shutdown. The runtime finishes what they started.
    this.#channel.close();
    await this.#api?.close(200);
    await stopped;
    this.#client.close();
  }

  async #stopPodsIfHostStops(): Promise<void> {
    const manager = this.#manager;
    if (manager === undefined) return;
    const onShutdown = (): void => {
      this.#isShuttingDown = true;
      this.#reporter.wake();
    };
    const { logger } = this.#world.telemetry;
    await stopPodsIfHostStops({
      ...this.#world,
      logger,
      manager,
      onShutdown,
      periods: this.#config.shutdownPeriods ?? [],
      shutdownFile: this.#config.shutdownFile,
    });
  }

  notReady(): readonly string[] {
    return [
      ...(this.#health.problem === undefined ? [] : [this.#health.problem]),
      ...(this.#reporter.registered ? [] : ["node not registered"]),
      ...this.informers.unsynced().map((resource) => `${resource} not in sync`),
    ];
  }

  /** The order matters: list the runtime's pods before following the desired state from the API. */
  async #begin(): Promise<void> {
    const { scope, clock, telemetry } = this.#world;
    const runtimeName = await waitForRuntime(this.#runtime, this.#world);
    if (runtimeName === undefined) return;
    let cgroupDriver = this.#config.cgroupDriver;
    await retryUntilDone(this.#world, "ask the runtime for its cgroup driver", async () => {
      cgroupDriver = (await this.#runtime.cgroupDriver()) ?? cgroupDriver;
    });
    this.#manager = this.#createManager(runtimeName, cgroupDriver);
    await retryUntilDone(this.#world, "list the runtime", () => this.#cache.relist());
    await retryUntilDone(this.#world, "read the record of fenced pods", async () => await this.#fence?.load());
    this.#fence?.start(scope);
    const nodeMetrics = this.#createNodeMetrics(cgroupDriver);
    await retryUntilDone(this.#world, "serve the kubelet's API", () => this.#serveApi(nodeMetrics));
    if (scope.stopped) return;
    this.#reporter.start(scope);
    const { avoidance } = this.#world;
    const suspect = {
      informers: this.informers,
      nodeName: this.#nodeName,
      onTakenForSilent: () => this.#reporter.wake(),
    };
    const lease = {
      reports: avoidance && followLossReports({ ...suspect, avoidance }),
      client: this.#client,
      clock,
      prng: this.#jitter,
      logger: telemetry.logger,
      nodeName: this.#nodeName,
      durationSeconds: this.#config.leaseDurationSeconds,
      node: () => this.#node,
    };
    scope.run("node lease", (own) => keepNodeLease(lease, own));
    this.#manager.start();
    const staticPodsRead = this.#followStaticPods(this.#manager);
    this.#parts?.start(scope, this.#manager);
    const logs = {
      client: this.#client,
      nodeName: this.#nodeName,
      runtime: this.#cache,
      logRoot: this.#config.podLogsDir,
    };
    this.#shippers = shipLogs(
      { ...this.#world, ...logs, prng: this.#jitter, apiPod: (key) => this.#pods.get(key) },
      this.#config.logShipping,
    );
    this.informers.start(scope);
    this.#cache.start(scope);
    if (this.#api !== undefined) scope.run("recent usage", (own) => nodeMetrics.follow(own));
    // Until both are known, a running pod would be taken for an orphan.
    await Promise.all([this.informers.synced(), staticPodsRead]);
    if (scope.stopped) return;
    const manager = this.#manager;
    manager.removeUnknown();
    scope.run("component pods", (own) => this.#components.run(own));
    scope.run("leftovers of former pods", (own) => manager.removeOrphanedDirectories(own));
  }

  /** Resolves once the manifests have been read. */
  async #followStaticPods(manager: PodManager): Promise<void> {
    const { scope } = this.#world;
    const path = this.#config.manifestFolder;
    if (path === undefined) return;
    const { promise: read, resolve: onRead } = Promise.withResolvers<void>();
    const options = { ...this.#mirroring(), onRead, manager, path };
    scope.run("static pods", (own) => followStaticPods(options, own).finally(onRead));
    if (!scope.stopped) await read;
  }

  /** What static pods and component pods both need for their mirror pods. */
  #mirroring() {
    const { clock, disk, telemetry } = this.#world;
    const [client, nodeName] = [this.#client, this.#nodeName];
    const node = (): { name: string; uid: string } | undefined => {
      const uid = this.#node?.metadata?.uid;
      return uid === undefined ? undefined : { name: nodeName, uid };
    };
    return { client, clock, disk, logger: telemetry.logger, nodeName, node, known: () => this.#pods.list() };
  }

  #createManager(runtimeName: string, cgroupDriver: CgroupDriver): PodManager {
    const { clock, disk, entropy, machine, scope, telemetry } = this.#world;
    const randomness = createPrng(toHex(entropy.bytes(8)));
    const client = this.#client;
    const { logger } = telemetry;
    const events = createEventRecorder({
      client,
      clock,
      prng: randomness,
      logger,
      scope,
      host: this.#nodeName,
      rate: this.#config.eventRate,
      isGone: ({ kind, uid = "" }) => kind === "Pod" && this.#manager?.isCleanedUp(uid) === true,
    });
    const allocatable = (): Allocatable => this.#node?.status?.allocatable ?? {};
    const objects = new UsedObjects({ client, clock, prng: randomness, logger, scope });
    const own = { allocatable, objects, volumesChanged: (uid: string) => this.#manager?.volumesChanged(uid) };
    this.#parts =
      runtimeName === "hollow"
        ? simulatedNode({ ...own, clock, cache: this.#cache, nodeName: this.#nodeName, runtime: this.#runtime })
        : this.#realNode({ ...own, cgroupDriver, randomness, events });
    this.#fence = createFence(this.#world, {
      client,
      events,
      informers: this.informers,
      isSimulated: this.#parts.sharesMachine,
      nodeName: this.#nodeName,
      rootDir: this.#config.rootDir,
      pods: this.#pods,
      runtime: this.#runtime,
      cache: this.#cache,
      evict: (uid, verdict) => this.#manager?.evict(uid, verdict),
    });
    const executor = {
      ...this.#parts,
      fence: this.#fence,
      runtime: this.#runtime,
      client,
      clock,
      prng: this.#jitter,
      disk,
      telemetry,
      events,
      scope,
      objects,
      allocatable,
      work: new Semaphore(podsAtWorkMax),
      metrics: this.#metrics,
      pulls: new Semaphore(parallelPullsMax),
      credentialProviders: this.#credentialProviders(randomness),
      nodeName: this.#nodeName,
      hostIp: this.#hostIps[0] ?? "",
      hostIps: this.#hostIps,
      sandboxes: {
        logRoot: this.#config.podLogsDir,
        cgroups: { driver: cgroupDriver, root: this.#config.cgroupRoot },
        dns: { servers: this.#config.clusterDns, domain: this.#config.clusterDomain },
      },
      hasSeccompDefault: this.#config.hasSeccompDefault,
      allowedUnsafeSysctls: this.#config.allowedUnsafeSysctls,
      restartDelayMaxMs: this.#config.upkeep?.restartDelayMaxMs,
      memoryCapacityBytes: machine.memoryBytes,
    };
    const pods = { executor, cache: this.#cache, runtimeName, hostIps: this.#hostIps, node: () => this.#node };
    return new PodManager(pods, this.#pods);
  }

  #credentialProviders(prng: Prng): CredentialProviders | undefined {
    if (this.#providers.length === 0) return undefined;
    const pods = (): readonly Pod[] => this.#manager?.pods() ?? [];
    return new CredentialProviders({ ...this.#world, client: this.#client, prng, pods }, this.#providers);
  }

  #realNode(
    own: Pick<RealNodeWorld, "allocatable" | "cgroupDriver" | "randomness" | "events" | "objects" | "volumesChanged">,
  ): NodeParts {
    const { httpClient: http, netProbe: net, rpcClient: rpc, ...world } = this.#world;
    return realNode({
      ...world,
      ...own,
      http,
      net,
      rpc,
      config: this.#config,
      nodeName: this.#nodeName,
      hostIp: this.#hostIps[0] ?? "",
      runtime: this.#runtime,
      cache: this.#cache,
      client: this.#client,
      informers: this.informers,
      node: () => this.#node,
      pods: () => this.#manager?.pods() ?? [],
      knowsAllPods: () => this.#manager?.localPods() !== undefined,
      evict: (uid, verdict) => this.#manager?.evict(uid, verdict),
      statusChanged: () => this.#reporter.wake(),
    });
  }

  #createNodeMetrics(driver: CgroupDriver): NodeMetrics {
    const parts = this.#parts;
    assert(parts !== undefined, "the node's parts exist before its metrics");
    return new NodeMetrics({
      ...this.#world,
      files: parts.sharesMachine ? undefined : this.#world.files,
      cgroups: { driver, root: this.#config.cgroupRoot },
      metrics: this.#metrics,
      nodeName: this.#nodeName,
      pods: () => this.#manager?.pods() ?? [],
      runtimePod: (uid) => this.#cache.get(uid),
      usage: parts.usage,
      volumeUsage: parts.volumeUsage,
      isReady: () => this.notReady().length === 0,
    });
  }

  #apiHost(): string {
    return this.#config.address === "" ? (this.#hostIps[0] ?? "") : this.#config.address;
  }

  async #serveApi(nodeMetrics: NodeMetrics): Promise<void> {
    const { clock, disk, httpServer, scope, serving, telemetry } = this.#world;
    const { api } = this.#config;
    const options = {
      clock,
      disk,
      scope,
      telemetry,
      files: this.#world.files,
      zPages: this.#world.zPages,
      nodeName: this.#nodeName,
      rootDir: this.#config.rootDir,
      hasDebuggingHandlers: api.hasDebuggingHandlers,
      // The files of a simulated node's machine are not the node's.
      systemLogs: this.#parts?.sharesMachine === false ? api.systemLogs : "nothing",
      access: new KubeletAccess({
        client: this.#client,
        clock,
        nodeName: this.#nodeName,
        acceptsTokens: api.acceptsTokens,
      }),
      logRoot: this.#config.podLogsDir,
      pods: () => this.#manager?.pods() ?? [],
      components: this.#components,
      programs: this.#world.programs,
      runtimePod: (uid: string) => this.#cache.get(uid),
      machine: this.#world.machine,
      usage: this.#parts?.usage,
      nodeMetrics,
      shippers: () => this.#shippers,
      runtime: this.#runtime,
      http: this.#world.httpClient,
    };
    // Simulated nodes would all ask for the same health port.
    const healthAddress = this.#parts?.sharesMachine === false ? this.#config.healthAddress : undefined;
    this.#api = await openPorts(options, {
      ...this.#config,
      httpServer,
      serving,
      host: this.#apiHost(),
      healthAddress,
    });
  }

  async #describe(): Promise<NodeDescription> {
    this.#health = await checkRuntime(this.#runtime, this.#health);
    return await describeNode(this.#config, {
      name: this.#nodeName,
      addresses: this.#hostIps,
      otherAddresses: otherAddressesOf(this.#world.interfaces?.() ?? [], this.#hostIps),
      machine: this.#world.machine,
      health: this.#isShuttingDown ? { ...this.#health, problem: "node is shutting down" } : this.#health,
      parts: this.#parts,
      apiAddress: this.#api?.address,
      images: this.#health.problem === undefined ? await this.#runtime.images().catch(() => []) : [],
    });
  }
}
