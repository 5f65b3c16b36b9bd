// The dependencies of a pod's actions: those shared by all pods on the node, and those of the pod's worker.
import type { Pod, Service } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { Clock, Disk, Scope, Telemetry } from "@keelson/ports";
import type {
  Allocatable,
  DnsSettings,
  IdRange,
  NodeFeatures,
  PodMemory,
  RuntimePod,
  SandboxConfigInput,
} from "@keelson/pods";
import type { ApiClient, EventRecorder } from "@keelson/control";
import type { PodCgroups } from "../cgroups/contract.ts";
import type { CpuManager } from "../cpus/cpu-manager.ts";
import type { CredentialProviders } from "../credential-providers/credential-providers.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import type { PodDevices } from "../devices/contract.ts";
import type { KubeletMetrics } from "../metrics/kubelet-metrics.ts";
import type { PodClaims } from "../dra/contract.ts";
import type { PodFence } from "../fence/contract.ts";
import type { Prober } from "../prober/contract.ts";
import type { LastClients } from "../prober/drain.ts";
import type { PodVolumes } from "../volumes/contract.ts";
import type { UsedObjects } from "../volumes/objects.ts";
import type { PullRecords } from "./pull-records.ts";
import type { Semaphore } from "./semaphore.ts";

export type ExecutorWorld = {
  readonly runtime: RuntimeClient;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly disk: Disk;
  readonly telemetry: Telemetry;
  readonly metrics: KubeletMetrics;
  readonly events: EventRecorder;
  readonly scope: Scope;
  readonly restartDelayMaxMs?: number | undefined;
  readonly pulls: Semaphore;
  readonly credentialProviders?: CredentialProviders | undefined;
  /** Undefined if every pod may use every image of the node. */
  readonly pullRecords?: PullRecords | undefined;
  /** Limits the pods whose actions run at one time. An action holds a permit. */
  readonly work: Semaphore;
  readonly volumes: PodVolumes;
  readonly devices: PodDevices;
  readonly claims: PodClaims;
  readonly cgroups: PodCgroups;
  /** Undefined unless the CPU policy is static. */
  readonly cpus?: CpuManager | undefined;
  /** Undefined on a node that fences no pods. */
  readonly fence?: PodFence | undefined;
  /** Why this node does not support the pod, if it does not. */
  readonly unsupportedReason: (pod: Pod, hasUserNamespaces: boolean) => string | undefined;
  /** The host IDs of the user namespace of the pod with this UID; undefined on a simulated node. */
  readonly hostIds: (uid: string) => Promise<IdRange | undefined>;
  /** The message of `InvalidImageName`, if this node cannot use the name. */
  readonly imageNameProblem: (image: string) => string | undefined;
  readonly features: () => Promise<NodeFeatures>;
  readonly allowedUnsafeSysctls: readonly string[];
  /** Containers without a seccomp profile get RuntimeDefault. */
  readonly hasSeccompDefault?: boolean;
  /** ConfigMaps and Secrets of the node's pods. */
  readonly objects: UsedObjects;
  /** All Services, once they are known. */
  readonly services: () => Promise<readonly Service[]>;
  readonly allocatable: () => Allocatable;
  readonly nodeName: string;
  readonly hostIp: string;
  readonly hostIps: readonly string[];
  /** What all sandboxes of the node share. */
  readonly sandboxes: Omit<SandboxConfigInput, "pod" | "attempt" | "nodeDns" | "hostIds">;
  /** The node's current DNS settings. */
  readonly nodeDns: () => Promise<DnsSettings>;
  readonly memoryCapacityBytes: number;
  /** For probes and hooks. */
  readonly prober: Prober;
  readonly lastClients: LastClients;
};

/** The worker's side: its memory and its wake-up calls. */
export type ExecutorHost = {
  /** With the resources that the node has granted, which differ from the spec while a resize is pending. */
  readonly pod: Pod;
  readonly traceparent: string | undefined;
  readonly runtimePod: () => RuntimePod;
  readonly memory: () => PodMemory;
  readonly setMemory: (memory: PodMemory) => void;
  /** Plans again. */
  readonly wake: () => void;
  /** Refreshes the runtime's state, then plans again. */
  readonly refresh: () => void;
};
