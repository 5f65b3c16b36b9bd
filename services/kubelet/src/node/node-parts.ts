// The kubelet components that differ between real and simulated nodes. A real node has volumes, a network and resource
// pressure; on a simulated one the runtime stands in for all of them.
import { resources, type Node, type Pod, type Service, type Sha256Hex } from "@keelson/api";
import {
  hugePageCapacity,
  imageNameProblem,
  noDns,
  unsupportedReason,
  type Allocatable,
  type CgroupDriver,
  type DnsSettings,
  type IdRange,
  type Machine,
  type NodeFeatures,
  type Thresholds,
  type UsageReport,
  type Verdict,
  type VolumeUsage,
} from "@keelson/pods";
import type {
  Clock,
  Disk,
  FileTree,
  HttpClient,
  Metrics,
  NetProbe,
  NewPodKey,
  Programs,
  RpcClient,
  RpcServer,
  Scope,
  Telemetry,
} from "@keelson/ports";
import type { ApiClient, EventRecorder, Informers } from "@keelson/control";
import { type LocalPods, podsApi } from "../api/pods-api.ts";
import { noCgroups, type PodCgroups } from "../cgroups/contract.ts";
import { defaultResourceConfig } from "../cgroups/flags.ts";
import { NodeCgroups } from "../cgroups/node-cgroups.ts";
import type { KubeletConfig } from "../config.ts";
import { CpuManager } from "../cpus/cpu-manager.ts";
import type { RuntimeCache } from "../cri/runtime-cache.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { CsiVolumes } from "../csi/csi-volumes.ts";
import { withoutSha256 } from "../csi/world.ts";
import { noDevices, type PodDevices } from "../devices/contract.ts";
import { DeviceManager } from "../devices/device-manager.ts";
import { serveDeviceSockets } from "../devices/sockets.ts";
import { ClaimManager } from "../dra/claim-manager.ts";
import { type PodClaims, simulatedClaims } from "../dra/contract.ts";
import { DraDrivers } from "../dra/drivers.ts";
import { readHugePages } from "../host/host-facts.ts";
import { setOwnOomScore } from "../host/prepare-host.ts";
import { UserNamespaces } from "../host/user-namespaces.ts";
import { PluginRegistry, type PluginHandler } from "../plugins/plugin-registry.ts";
import { note } from "../pods/pod-events.ts";
import { PullRecords } from "../pods/pull-records.ts";
import type { Prober } from "../prober/contract.ts";
import { createLastClients, type LastClients } from "../prober/drain.ts";
import { createNetworkProber } from "../prober/network-prober.ts";
import { createSimulatedProber } from "../prober/simulated-prober.ts";
import { kernelUsage } from "../stats/kernel-usage.ts";
import { simulatedUsage } from "../stats/simulated-usage.ts";
import { UsageMeter } from "../stats/usage-meter.ts";
import { ImageCollector, imagesInUse } from "../upkeep/image-collector.ts";
import { removePodCgroups } from "../upkeep/pod-cgroups.ts";
import { keepLogLinks } from "../upkeep/log-links.ts";
import { rotateLogs } from "../upkeep/log-rotation.ts";
import { NodePressure, type Pressure } from "../upkeep/node-pressure.ts";
import { enforceStorageLimits } from "../upkeep/storage-limits.ts";
import type { PodVolumes } from "../volumes/contract.ts";
import { DiskVolumes } from "../volumes/disk-volumes.ts";
import { LocalVolumes } from "../volumes/local-volumes.ts";
import type { UsedObjects } from "../volumes/objects.ts";
import { createSimulatedVolumes } from "../volumes/simulated-volumes.ts";
import { type ActivePodsWorld, isPodActive } from "./active-pods.ts";
import { nodeDns } from "./node-dns.ts";
import { nodeFeatures } from "./node-features.ts";
import { storageCapacity } from "./storage-capacity.ts";

export type NodeParts = {
  readonly volumes: PodVolumes;
  readonly devices: PodDevices;
  readonly claims: PodClaims;
  readonly cgroups: PodCgroups;
  readonly cpus?: CpuManager | undefined;
  /** Why this node does not support the pod, if it does not. */
  readonly unsupportedReason: (pod: Pod, hasUserNamespaces: boolean) => string | undefined;
  /** The host IDs of the user namespace of the pod with this UID; undefined on a simulated node. */
  readonly hostIds: (uid: string) => Promise<IdRange | undefined>;
  readonly pullRecords?: PullRecords | undefined;
  readonly imageNameProblem: (image: string) => string | undefined;
  readonly features: () => Promise<NodeFeatures>;
  /** Hard eviction thresholds. */
  readonly thresholds: Thresholds;
  /** Directory of local-path volumes; undefined if the node has none. */
  readonly localVolumes: string | undefined;
  readonly prober: Prober;
  readonly lastClients: LastClients;
  /** All Services, once they are known. */
  readonly services: () => Promise<readonly Service[]>;
  /** The node's current DNS settings. */
  readonly nodeDns: () => Promise<DnsSettings>;
  /** Measured capacity beyond CPU and memory. */
  readonly capacity: () => Promise<Readonly<Record<string, string>>>;
  readonly pressure: () => Pressure;
  readonly usage: () => Promise<UsageReport>;
  readonly volumeUsage: () => readonly VolumeUsage[];
  /** Several nodes run on this machine, so they must not use the fixed per-node ports. */
  readonly sharesMachine: boolean;
  /** Starts the background housekeeping loops. */
  readonly start: (scope: Scope, pods: LocalPods) => void;
};

export type SimulatedNodeWorld = Pick<
  RealNodeWorld,
  "allocatable" | "cache" | "clock" | "nodeName" | "objects" | "runtime" | "volumesChanged"
>;

export function simulatedNode({ cache, clock, nodeName, runtime, ...world }: SimulatedNodeWorld): NodeParts {
  const startedMs = clock.wallMs();
  const meter = new UsageMeter({
    runtime,
    clock,
    startedMs: startTimes(cache),
    node: (containers) => {
      const facts = { name: nodeName, nowMs: clock.wallMs(), startedMs, allocatable: world.allocatable() };
      return Promise.resolve(simulatedUsage(containers, facts));
    },
  });
  return {
    volumes: createSimulatedVolumes({ ...world, onUnblocked: world.volumesChanged }),
    devices: noDevices,
    claims: simulatedClaims,
    cgroups: noCgroups,
    unsupportedReason: () => undefined,
    hostIds: () => Promise.resolve(undefined),
    features: () =>
      Promise.resolve({
        appArmor: true,
        imageVolumes: true,
        recursiveReadOnlyMounts: true,
        supplementalGroupsPolicy: true,
      }),
    // Names such as `keelson.test/exit:1?after=2s` select a simulated behaviour.
    imageNameProblem: () => undefined,
    thresholds: {},
    localVolumes: undefined,
    prober: createSimulatedProber(runtime),
    lastClients: () => Promise.resolve(),
    services: () => Promise.resolve([]),
    nodeDns: () => Promise.resolve(noDns),
    capacity: () => Promise.resolve({}),
    pressure: () => ({ memory: false, disk: false, pids: false }),
    usage: () => meter.measure(),
    volumeUsage: () => [],
    sharesMachine: true,
    start: () => undefined,
  };
}

function startTimes(cache: RuntimeCache): (containerId: string) => number | undefined {
  return (id) => {
    const containers = cache.uids().flatMap((uid) => cache.get(uid).containers);
    return containers.find((container) => container.id === id)?.startedMs;
  };
}

export type RealNodeWorld = {
  readonly config: KubeletConfig;
  readonly cgroupDriver: CgroupDriver;
  readonly nodeName: string;
  readonly hostIp: string;
  readonly runtime: RuntimeClient;
  readonly cache: RuntimeCache;
  readonly client: ApiClient;
  readonly objects: UsedObjects;
  readonly informers: Informers;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly disk: Disk;
  readonly files: FileTree;
  readonly programs: Programs;
  readonly newPodKey?: NewPodKey;
  readonly sha256?: Sha256Hex;
  readonly node: () => Node | undefined;
  readonly http: HttpClient;
  readonly net: NetProbe;
  readonly rpc: RpcClient;
  readonly rpcServer?: RpcServer;
  readonly machine: Machine;
  readonly randomness: ConstructorParameters<typeof DiskVolumes>[0]["prng"];
  readonly allocatable: () => Allocatable;
  readonly pods: () => readonly Pod[];
  readonly knowsAllPods: ActivePodsWorld["knowsAllPods"];
  readonly evict: (uid: string, verdict: Verdict) => void;
  /** Signals that something a pod's volumes were waiting for may now exist. */
  readonly volumesChanged: (uid: string) => void;
  /** Has the Node's status reported now. */
  readonly statusChanged: () => void;
};

export function realNode(world: RealNodeWorld): NodeParts {
  const { cache, clock, config, files, informers, nodeName, runtime, telemetry } = world;
  const { logger } = telemetry;
  const services = informers.of<Service>(resources.services);
  const runtimePods = () => cache.uids().map((uid) => cache.get(uid));
  const { resources: limits = defaultResourceConfig } = config;
  const cgroups = new NodeCgroups({
    ...world,
    logger,
    resources: limits,
    cgroups: { driver: world.cgroupDriver, root: config.cgroupRoot },
  });
  const containers = () => runtimePods().flatMap((pod) => pod.containers);
  const meter = new UsageMeter({
    runtime,
    clock,
    startedMs: startTimes(cache),
    node: async () => ({
      ...(await kernelUsage({ runtime, clock, files, nodeName, rootDir: config.rootDir })),
      podsMemory: await cgroups.podsMemory(),
    }),
  });
  const directory = `${config.rootDir}/local-volumes`;
  const diskLimits = {
    thresholds: config.thresholds,
    softThresholds: config.upkeep?.softEviction.thresholds,
    diskUsageMax: config.imageDisk.high,
  };
  const localVolumes = new LocalVolumes({ ...world, ...diskLimits, logger, directory });
  const reclaimingMeter = localVolumes.collector.reclaimingBefore(meter);
  const collector = new ImageCollector({
    runtime,
    meter: reclaimingMeter,
    clock,
    logger,
    high: config.imageDisk.high,
    low: config.imageDisk.low,
    unusedMaxMs: config.upkeep?.imageUnusedMaxMs,
    inUse: () => imagesInUse(runtime, { pods: world.pods(), containers: containers() }),
    warn: (reason, message) => {
      const subject = { apiVersion: "v1", kind: "Node", name: nodeName, uid: world.node()?.metadata.uid };
      world.events.record({ type: "Warning", reason, message, subject }, "kubelet");
    },
  });
  const pressure = new NodePressure({
    meter: reclaimingMeter,
    clock,
    logger,
    thresholds: config.thresholds,
    soft: config.upkeep?.softEviction,
    transitionPeriodMs: config.pressureTransitionPeriodMs,
    pods: world.pods,
    evict: (pod, verdict) => world.evict(pod.metadata?.uid ?? "", verdict),
    pidCount: (pod) => cgroups.pidCount(pod),
    freeImages: () => collector.free(),
    evictions: telemetry.metrics.counter("kubelet_evictions", "Pods evicted for node pressure, by signal."),
    onChange: world.statusChanged,
  });
  const csi = new CsiVolumes({ sha256: withoutSha256, ...world, prng: world.randomness, logger, root: config.rootDir });
  const isActive = (uid: string): boolean => isPodActive(world, uid);
  const devices = new DeviceManager({
    ...world,
    logger,
    root: config.rootDir,
    bootId: world.machine.bootId,
    onChange: world.statusChanged,
    isActive,
  });
  const drivers = new DraDrivers({ ...world, logger });
  const claims = new ClaimManager({ ...world, logger, root: config.rootDir, drivers, isActive });
  const handlers = new Map<string, PluginHandler>([
    ["CSIPlugin", csi.drivers],
    ["DevicePlugin", devices],
    ["DRAPlugin", drivers],
  ]);
  const plugins = new PluginRegistry({ ...world, logger, root: config.rootDir, handlers });
  const userNamespaces = new UserNamespaces(files, config.rootDir, limits.idsPerPod);
  const policy = limits.staticCpus;
  const cpus = policy && new CpuManager({ ...world, logger, root: config.rootDir, policy, runtimePods, isActive });
  const pullRecords = pullRecordsOf(world);
  meterMemoryQos(telemetry.metrics, cgroups);
  const storageSize = storageCapacity(files, config.rootDir, logger);
  return {
    cgroups,
    cpus,
    devices,
    claims,
    unsupportedReason,
    hostIds: (uid) => userNamespaces.hostIds(uid),
    pullRecords,
    imageNameProblem,
    features: nodeFeatures(world),
    thresholds: config.thresholds,
    localVolumes: directory,
    volumes: new DiskVolumes({
      ...world,
      csi,
      prng: world.randomness,
      logger,
      root: config.rootDir,
      clusterDomain: config.clusterDomain,
      onUnblocked: world.volumesChanged,
      onProblem: (pod, { message, reason = "FailedMount" }) => note(world, { pod }, "Warning", reason, message),
    }),
    prober: createNetworkProber(world),
    lastClients: createLastClients(world),
    services: async () => {
      await services.until(() => services.synced);
      return services.list();
    },
    nodeDns: () => nodeDns(files, config.resolvConf),
    capacity: async () => ({ ...(await storageSize()), ...hugePageCapacity(await readHugePages(files)) }),
    pressure: () => pressure.now,
    usage: async () => ({ ...(await meter.measure()), volumes: csi.usage() }),
    volumeUsage: () => csi.usage(),
    sharesMachine: false,
    start: (scope, localPods) => {
      const { oomScoreAdj } = limits;
      if (oomScoreAdj !== undefined) scope.run("oom score", () => setOwnOomScore({ ...world, logger }, oomScoreAdj));
      scope.run("node cgroups", (own) => cgroups.follow(own));
      if (cpus !== undefined) scope.run("cpus", (own) => cpus.follow(own));
      if (pullRecords !== undefined)
        scope.run("pull records", () =>
          pullRecords
            .count()
            .catch((cause: unknown) => logger.log("warn", "failed to list the records of image pulls", { cause })),
        );
      scope.run("plug-ins", (own) => plugins.follow(own));
      scope.run("csi", (own) => csi.follow(own));
      scope.run("resource claims", (own) => claims.follow(own));
      const { rpcServer } = world;
      const sockets = {
        ...world,
        claims,
        cpus,
        devices,
        logger,
        root: config.rootDir,
        podsApi: podsApi(localPods, telemetry.metrics),
      };
      if (rpcServer !== undefined)
        scope.run("device sockets", (own) => serveDeviceSockets({ ...sockets, rpcServer }, own));
      scope.run("node pressure", (own) => pressure.follow(own));
      const storage = { ...world, meter, logger, rootDir: config.rootDir, logRoot: config.podLogsDir };
      scope.run("storage limits", (own) => enforceStorageLimits(storage, own));
      scope.run("local volumes", (own) => localVolumes.follow(own));
      scope.run("image collector", (own) => collector.follow(own));
      const isKnown = (uid: string) =>
        cache.uids().includes(uid) || world.pods().some(({ metadata }) => metadata?.uid === uid);
      scope.run("pod cgroups", (own) => removePodCgroups({ ...world, root: config.cgroupRoot, isKnown }, own));
      const rotation = { runtime, files, clock, logger, logRoot: config.podLogsDir, ...config.containerLogs };
      scope.run("log links", (own) => keepLogLinks({ ...rotation, pods: runtimePods }, own));
      scope.run("log rotation", (own) =>
        rotateLogs({ ...rotation, everyMs: config.upkeep?.logsEveryMs, pods: runtimePods }, own),
      );
    },
  };
}

function pullRecordsOf({ config, files, runtime, telemetry }: RealNodeWorld): PullRecords | undefined {
  const { imageVerification = { allowlist: ["*"] }, rootDir: root } = config;
  if (imageVerification === "never") return undefined;
  return new PullRecords({
    ...imageVerification,
    files,
    root,
    metrics: telemetry.metrics,
    presentImages: () => runtime.images(),
  });
}

function meterMemoryQos(metrics: Metrics, cgroups: NodeCgroups): void {
  const min = metrics.gauge("kubelet_memory_qos_node_memory_min_bytes", "The memory.min of all Guaranteed pods.");
  const low = metrics.gauge("kubelet_memory_qos_node_memory_low_bytes", "The memory.low of all Burstable pods.");
  metrics.onCollect(() => {
    const { guaranteed, burstable } = cgroups.protectedBytes();
    min.set(guaranteed);
    low.set(burstable);
  });
}
