// A container's requests and limits as CRI Linux resources; sent on creation and on resize.
import { qosClassOf, type Container, type Pod } from "@keelson/api";
import type { Init } from "@keelson/base";
import type { criv1 } from "@keelson/wire";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";
import { amountsOfContainer } from "./amounts.ts";
import { cpuPeriodUs, cpuQuotaUs, cpuShares } from "./cgroup-settings.ts";

/** A container without a limit of its own gets the pod's. Without `pod`, it is taken to be its pod's only container. */
export function linuxResources(
  container: Container,
  memoryCapacityBytes: number,
  pod: Pod = { metadata: {}, spec: { containers: [container] } },
): Init<criv1.LinuxContainerResources> {
  const own = amountsOfContainer(container);
  const whole = amountsOfContainer({ resources: pod.spec?.resources });
  const cpuLimit = own.cpuLimit || whole.cpuLimit;
  return {
    cpuShares: cpuShares(own.cpuRequest),
    ...(cpuLimit === 0 ? {} : { cpuPeriod: cpuPeriodUs, cpuQuota: cpuQuotaUs(cpuLimit) }),
    memoryLimitInBytes: own.memoryLimitBytes || whole.memoryLimitBytes,
    oomScoreAdj: oomScore(pod, container, memoryCapacityBytes),
  };
}

/** The oom_score_adj follows the pod's QoS class. A sidecar is not killed before the containers that depend on it. */
function oomScore(pod: Pod, container: Container, capacityBytes: number): number {
  const qosClass = qosClassOf(pod);
  if (qosClass === "Guaranteed" || pod.spec?.priorityClassName === "system-node-critical") return -997;
  if (qosClass === "BestEffort") return 1_000;
  const requestOf = (one: Container): number => amountsOfContainer(one).memoryRequestBytes;
  const supportsOthers = isSidecar(container) && initContainers(pod).includes(container);
  const request = Math.max(requestOf(container), supportsOthers ? Math.min(...mainContainers(pod).map(requestOf)) : 0);
  const share = capacityBytes === 0 ? 0 : Math.floor((1_000 * request) / capacityBytes);
  return Math.min(999, Math.max(3, 1_000 - share));
}
