// A container's requests and limits as CRI Linux resources; sent on creation and on resize.
import { qosClassOf, type Container, type Pod } from "@keelson/api";
import type { Init } from "@keelson/base";
import type { criv1 } from "@keelson/wire/external";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";
import { isEvictable } from "../pressure/eviction-order.ts";
import { amountsOfContainer, amountsOfPod, amountsWithin, type ResourceAmounts } from "./amounts.ts";
import { cgroupFiles, cpuPeriodUs, cpuQuotaUs, cpuShares } from "./cgroup-settings.ts";
import { containerHugePages, type HugePagePool } from "./huge-pages.ts";
import { containerMemoryQos, type NodeMemoryQos } from "./memory-qos.ts";

/** What a real node's kernel and flags add to the resources of its containers. */
export type ContainerCgroupOptions = {
  readonly version: 1 | 2;
  /** The OOM killer ends one process instead of the whole container, as it always does with cgroup v1. */
  readonly singleProcessOomKill: boolean;
  /** The swap that Burstable containers share: 0 unless `LimitedSwap` is set. Undefined if the kernel cannot limit swap. */
  readonly swapBytes: number | undefined;
  /** Empty without the hugetlb controller. */
  readonly hugePages: readonly HugePagePool[];
  readonly memoryQos?: NodeMemoryQos | undefined;
};

/** A container without a limit of its own gets the pod's. Without `pod`, it is taken to be its pod's only container. */
export function linuxResources(
  container: Container,
  memoryCapacityBytes: number,
  pod: Pod = { metadata: {}, spec: { containers: [container] } },
  node?: ContainerCgroupOptions,
): Init<criv1.LinuxContainerResources> {
  const { cpuLimit, cpuRequest, memoryLimitBytes } = amountsWithin(container, pod.spec?.resources);
  const resources = {
    cpuShares: cpuShares(container.resources?.requests?.["cpu"] === undefined ? cpuLimit : cpuRequest),
    ...(cpuLimit === 0 ? {} : { cpuPeriod: cpuPeriodUs, cpuQuota: cpuQuotaUs(cpuLimit) }),
    memoryLimitInBytes: memoryLimitBytes,
    oomScoreAdj: oomScore(pod, container, memoryCapacityBytes),
  };
  if (node === undefined) return resources;
  const { version, singleProcessOomKill, swapBytes } = node;
  const hugePages = Object.entries(containerHugePages(node.hugePages, pod, container));
  const hugepageLimits = hugePages.map(([pageSize, limit]) => ({ pageSize, limit: BigInt(limit) }));
  // cgroup v1 limits only the sum of memory and swap.
  if (version === 1)
    return {
      ...resources,
      hugepageLimits,
      memorySwapLimitInBytes: swapBytes === undefined ? 0 : resources.memoryLimitInBytes,
    };
  const unified: Record<string, string> = singleProcessOomKill ? {} : { "memory.oom.group": "1" };
  if (swapBytes !== undefined)
    unified["memory.swap.max"] = String(Math.floor(swapShare(pod, container, memoryCapacityBytes) * swapBytes));
  if (node.memoryQos !== undefined)
    for (const { name, text } of cgroupFiles(2, containerMemoryQos(pod, container, node.memoryQos)))
      unified[name] = text;
  return { ...resources, hugepageLimits, unified };
}

/** A container's share of the swap is its request's share of the memory. Only those that can burst get any. */
function swapShare(pod: Pod, container: Container, capacityBytes: number): number {
  const { memoryRequestBytes: request, memoryLimitBytes: limit } = amountsOfContainer(container);
  const maySwap = qosClassOf(pod) === "Burstable" && isEvictable(pod) && request !== limit;
  return maySwap && request > 0 && request <= capacityBytes ? request / capacityBytes : 0;
}

/** The oom_score_adj follows the pod's QoS class. A sidecar is not killed before the containers that depend on it. */
function oomScore(pod: Pod, container: Container, capacityBytes: number): number {
  const qosClass = qosClassOf(pod);
  if (qosClass === "Guaranteed" || pod.spec?.priorityClassName === "system-node-critical") return -997;
  if (qosClass === "BestEffort") return 1_000;
  const requestOf = (one: Container): number => amountsOfContainer(one).memoryRequestBytes;
  const supportsOthers = isSidecar(container) && initContainers(pod).includes(container);
  const own = Math.max(requestOf(container), supportsOthers ? Math.min(...mainContainers(pod).map(requestOf)) : 0);
  const share = capacityBytes === 0 ? 0 : Math.floor((1_000 * (own + unclaimedBytes(pod))) / capacityBytes);
  return Math.min(999, Math.max(3, 1_000 - share));
}

/** Each container's part of the pod-level memory request that no container has requested itself. */
function unclaimedBytes(pod: Pod): number {
  const whole = amountsOfContainer({ resources: pod.spec?.resources }).memoryRequestBytes;
  if (whole === 0) return 0;
  const spec = { containers: mainContainers(pod), initContainers: initContainers(pod) };
  const claimed = amountsOfPod({ metadata: {}, spec }).memoryRequestBytes;
  return Math.floor(Math.max(0, whole - claimed) / (spec.containers.length + spec.initContainers.length));
}

/** What the runtime is told about a whole pod: its overhead, and its resources without that. */
export function sandboxResources(pod: Pod): Record<"overhead" | "resources", Init<criv1.LinuxContainerResources>> {
  const { overhead, ...spec } = pod.spec ?? { containers: [] };
  const linuxOf = ({ cpuLimit, cpuRequest, memoryLimitBytes }: ResourceAmounts) => ({
    cpuShares: cpuShares(cpuRequest),
    ...(cpuLimit === 0 ? {} : { cpuPeriod: cpuPeriodUs, cpuQuota: cpuQuotaUs(cpuLimit) }),
    memoryLimitInBytes: memoryLimitBytes,
  });
  return {
    overhead:
      overhead === undefined
        ? {}
        : linuxOf(amountsOfContainer({ resources: { requests: overhead, limits: overhead } })),
    resources: linuxOf(amountsOfPod({ ...pod, spec })),
  };
}
