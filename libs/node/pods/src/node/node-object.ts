// The Node as its kubelet describes it: labels, capacity, addresses, conditions, system information. Pure.
import {
  canonicalQuantity,
  cloudNode,
  formatTime,
  localPath,
  type Node,
  type NodeCondition,
  type NodeStatus,
  otherAddressesAnnotation,
} from "@keelson/api";
import { allocatableOf, type Thresholds } from "../pressure/thresholds.ts";
import type { Reservation } from "../resources/reservations.ts";

/** Facts about the host. */
export type Machine = {
  readonly hostname: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  /** Go's names: `amd64`, `arm64`. */
  readonly architecture: string;
  /** `linux`. */
  readonly operatingSystem: string;
  readonly kernelVersion: string;
  readonly osImage: string;
  readonly machineId: string;
  readonly bootId: string;
  /** The vendor and product in the DMI table, with a space between. */
  readonly systemName?: string;
  /** The kubelet is not in the host's user namespace, as on a rootless node. */
  readonly isInUserNamespace?: boolean;
};

/** How the runtime is doing. */
export type RuntimeHealth = {
  readonly name: string;
  readonly version: string;
  /** The runtime's error message; undefined if it is healthy. */
  readonly problem: string | undefined;
  /** Empty for a runtime that does not report them. */
  readonly handlers?: NonNullable<NodeStatus["runtimeHandlers"]>;
  /** Undefined for a runtime that does not report them. */
  readonly features?: NodeStatus["features"];
};

export type NodeDescription = {
  readonly name: string;
  readonly addresses: readonly string[];
  /** Further addresses that the host may send from. */
  readonly otherAddresses?: readonly string[];
  readonly machine: Machine;
  readonly health: RuntimeHealth;
  readonly podsMax: number;
  /** Overrides of the machine's capacity. */
  readonly capacity: Readonly<Record<string, string>>;
  /** The resources of device plug-ins. */
  readonly devices?: ReadonlyMap<string, { readonly total: number; readonly healthy: number }> | undefined;
  /** Hard eviction thresholds. What they keep free is not allocatable. */
  readonly thresholds?: Thresholds;
  /** What is kept for the host's own processes. */
  readonly reserved?: Reservation | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly { readonly key: string; readonly value?: string; readonly effect: string }[];
  /** Directory of local-path volumes; undefined if the node has none. */
  readonly localVolumes: string | undefined;
  readonly podCidr: string | undefined;
  readonly providerId: string | undefined;
  /** Set with --cloud-provider=external: a cloud controller manager initializes the Node and owns its addresses. */
  readonly externalCloud?: { readonly nodeIps: readonly string[] } | undefined;
  readonly unschedulable: boolean;
  /** The node's pressure conditions. */
  readonly pressure: { readonly memory: boolean; readonly disk: boolean; readonly pids?: boolean };
  /** Port of the kubelet's own API, 0 for none. */
  readonly port: number;
  readonly images: readonly { readonly names: readonly string[]; readonly sizeBytes: number }[];
};

const kubeletVersion = "v1.37.3";
/** The scheduler and admission read these. The list must be sorted. */
const declaredFeatures = [
  "InPlacePodLevelResourcesVerticalScaling",
  "InPlacePodVerticalScalingInitContainers",
  "RestartAllContainersOnContainerExits",
];

/** The Node to create. */
export function newNode(description: NodeDescription, nowMs: number): Node {
  const { name, podCidr, providerId, externalCloud } = description;
  const uninitialized = { key: cloudNode.uninitializedTaint, value: "true", effect: "NoSchedule" };
  const taints =
    externalCloud === undefined
      ? description.taints
      : [...description.taints.filter(({ key }) => key !== uninitialized.key), uninitialized];
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: {
      name,
      labels: nodeLabels(description),
      annotations: nodeAnnotations(description),
    },
    spec: {
      ...(podCidr === undefined ? {} : podCidrFields(podCidr)),
      ...(taints.length === 0 ? {} : { taints }),
      ...(providerId === undefined ? {} : { providerID: providerId }),
      ...(description.unschedulable ? { unschedulable: true } : {}),
    },
    status: nodeStatus(description, undefined, nowMs),
  };
}

export function nodeAnnotations({
  localVolumes,
  externalCloud,
  otherAddresses = [],
}: NodeDescription): Readonly<Record<string, string>> {
  const providedIps = externalCloud?.nodeIps.join(",") ?? "";
  return {
    ...(providedIps === "" ? {} : { [cloudNode.providedIpAnnotation]: providedIps }),
    ...(otherAddresses.length > 0 && { [otherAddressesAnnotation]: otherAddresses.join(",") }),
    "volumes.kubernetes.io/controller-managed-attach-detach": "true",
    ...(localVolumes === undefined
      ? {}
      : { [localPath.directoryAnnotation]: localVolumes, [localPath.typeAnnotation]: "local" }),
  };
}

export function nodeLabels({ name, machine, labels }: NodeDescription): Readonly<Record<string, string>> {
  return {
    "beta.kubernetes.io/arch": machine.architecture,
    "beta.kubernetes.io/os": machine.operatingSystem,
    "kubernetes.io/arch": machine.architecture,
    "kubernetes.io/hostname": name,
    "kubernetes.io/os": machine.operatingSystem,
    ...labels,
  };
}

/** The status to report; conditions keep their transition times while they do not change. */
export function nodeStatus(description: NodeDescription, previous: Node | undefined, nowMs: number): NodeStatus {
  const { machine, health, podsMax, pressure } = description;
  const { handlers = previous?.status?.runtimeHandlers ?? [] } = health;
  const devices = (count: "total" | "healthy") =>
    Object.fromEntries([...(description.devices ?? [])].map(([name, counts]) => [name, String(counts[count])]));
  const capacity = {
    ...extendedResources(previous),
    cpu: String(machine.cpus),
    memory: `${Math.floor(machine.memoryBytes / 1024)}Ki`,
    "ephemeral-storage": "102400Mi",
    ...(Object.keys(description.capacity).some(isHugePages) ? {} : { "hugepages-1Gi": "0", "hugepages-2Mi": "0" }),
    pods: String(podsMax),
    ...description.capacity,
    ...devices("total"),
  };
  return {
    capacity,
    allocatable: {
      ...allocatableOf(capacity, description.thresholds ?? {}, description.reserved),
      ...devices("healthy"),
    },
    addresses: nodeAddresses(description, previous),
    conditions: conditions({ health, pressure }, previous, nowMs),
    daemonEndpoints: { kubeletEndpoint: { Port: description.port } },
    nodeInfo: {
      architecture: machine.architecture,
      bootID: machine.bootId,
      containerRuntimeVersion: `${health.name}://${health.version}`,
      kernelVersion: machine.kernelVersion,
      kubeProxyVersion: "",
      kubeletVersion,
      machineID: machine.machineId,
      operatingSystem: machine.operatingSystem,
      osImage: machine.osImage,
      ...(machine.isInUserNamespace !== undefined && { runningInUserNamespace: machine.isInUserNamespace }),
      systemUUID: machine.machineId,
    },
    declaredFeatures,
    images: description.images,
    ...(handlers.length + (previous?.status?.runtimeHandlers ?? []).length === 0 ? {} : { runtimeHandlers: handlers }),
    // The status is sent as a patch, so the features of an earlier runtime must be overwritten.
    ...((health.features ?? previous?.status?.features) !== undefined && {
      features: { supplementalGroupsPolicy: health.features?.supplementalGroupsPolicy === true },
    }),
  };
}

/** With a cloud provider, the kubelet reports addresses only while the Node has none, and only those of --node-ip. */
function nodeAddresses(
  { name, addresses, externalCloud }: NodeDescription,
  previous: Node | undefined,
): NodeStatus["addresses"] {
  const present = previous?.status?.addresses;
  if (externalCloud !== undefined && ((present ?? []).length > 0 || externalCloud.nodeIps.length === 0)) return present;
  return [...addresses.map((address) => ({ type: "InternalIP", address })), { type: "Hostname", address: name }];
}

/** Extended resources that others added to the node's capacity, such as `example.com/gpu`. All are allocatable. */
function extendedResources(node: Node | undefined): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(node?.status?.capacity ?? {}).filter(([name]) => name.includes("/")));
}

/** The status as a patch, which also removes allocatable resources that the node no longer has. */
export function statusPatch(status: NodeStatus, previous: Node | undefined): object {
  const names = Object.keys(previous?.status?.allocatable ?? {});
  const gone = names.filter((name) => status.capacity?.[name] === undefined).map((name) => [name, null] as const);
  // Addresses that were taken over from the Node are the cloud's, and may have changed since.
  const own = status.addresses === previous?.status?.addresses ? undefined : status.addresses;
  // The merge key is `type`, so a merge would fold the two InternalIPs of a dual-stack node into one.
  const hasRepeatedType = own !== undefined && new Set(own.map(({ type }) => type)).size < own.length;
  const addresses = hasRepeatedType ? [...own, { $patch: "replace" }] : own;
  const capacity = { ...status.capacity, ...Object.fromEntries(gone.filter(([name]) => isHugePages(name))) };
  const allocatable = { ...status.allocatable, ...Object.fromEntries(gone) };
  return { status: { ...status, addresses, capacity, allocatable } };
}

function isHugePages(resource: string): boolean {
  return resource.startsWith("hugepages-");
}

function conditions(
  { health, pressure }: Pick<NodeDescription, "health" | "pressure">,
  previous: Node | undefined,
  nowMs: number,
): readonly NodeCondition[] {
  const ready =
    health.problem === undefined
      ? { type: "Ready", status: "True", reason: "KubeletReady", message: "kubelet is posting ready status" }
      : { type: "Ready", status: "False", reason: "KubeletNotReady", message: health.problem };
  const now = formatTime(nowMs);
  return [
    pressure.memory
      ? {
          type: "MemoryPressure",
          status: "True",
          reason: "KubeletHasInsufficientMemory",
          message: "kubelet has insufficient memory available",
        }
      : {
          type: "MemoryPressure",
          status: "False",
          reason: "KubeletHasSufficientMemory",
          message: "kubelet has sufficient memory available",
        },
    pressure.disk
      ? {
          type: "DiskPressure",
          status: "True",
          reason: "KubeletHasDiskPressure",
          message: "kubelet has disk pressure",
        }
      : {
          type: "DiskPressure",
          status: "False",
          reason: "KubeletHasNoDiskPressure",
          message: "kubelet has no disk pressure",
        },
    pressure.pids === true
      ? {
          type: "PIDPressure",
          status: "True",
          reason: "KubeletHasInsufficientPID",
          message: "kubelet has insufficient PID available",
        }
      : {
          type: "PIDPressure",
          status: "False",
          reason: "KubeletHasSufficientPID",
          message: "kubelet has sufficient PID available",
        },
    ready,
  ].map((condition) => {
    const before = previous?.status?.conditions?.find(({ type }) => type === condition.type);
    const since = before?.status === condition.status ? (before.lastTransitionTime ?? now) : now;
    return { ...condition, lastHeartbeatTime: now, lastTransitionTime: since };
  });
}

/** True when two statuses differ in more than heartbeat times. */
export function statusDiffers(a: NodeStatus | undefined, b: NodeStatus): boolean {
  const withoutHeartbeats = (status: NodeStatus | undefined): string =>
    JSON.stringify([
      sorted(amounts(status?.capacity)),
      sorted(amounts(status?.allocatable)),
      (status?.addresses ?? []).map(({ type, address }) => `${type} ${address}`).sort(),
      status?.nodeInfo === undefined ? [] : sorted(status.nodeInfo as unknown as Record<string, string>),
      status?.daemonEndpoints?.kubeletEndpoint?.Port,
      status?.features?.supplementalGroupsPolicy === true,
      (status?.runtimeHandlers ?? []).map(({ name = "", features }) => [
        name,
        features?.userNamespaces,
        features?.recursiveReadOnlyMounts,
      ]),
      (status?.conditions ?? [])
        .filter(({ type }) => type !== "NetworkUnavailable")
        .map(({ type, status: value, reason, message }) => JSON.stringify([type, value, reason, message]))
        .sort((x, y) => (x < y ? -1 : 1)),
    ]);
  return withoutHeartbeats(a) !== withoutHeartbeats(b);
}

/** Canonicalizes quantities as the API server does: `102400Mi` becomes `100Gi`. */
function amounts(record: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(record).map(([name, text]) => [name, canonicalQuantity(text) ?? text]));
}

function sorted(record: Readonly<Record<string, string>> | undefined): readonly (readonly [string, string])[] {
  return Object.entries(record ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** The fields of a Node's spec for one pod CIDR, or for one of each family separated by a comma. */
export function podCidrFields(podCidr: string): { readonly podCIDR: string; readonly podCIDRs: readonly string[] } {
  const podCIDRs = podCidr.split(",");
  return { podCIDR: podCIDRs[0] ?? "", podCIDRs };
}
