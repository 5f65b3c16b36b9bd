// Requests and limits of containers and pods, in millicores and bytes.
import {
  parseQuantity,
  quantityMilliValue,
  quantityValue,
  type Container,
  type Pod,
  type ResourceRequirements,
} from "@keelson/api";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";

export type ResourceAmounts = {
  /** Millicores. */
  readonly cpuRequest: number;
  /** 0: no limit. */
  readonly cpuLimit: number;
  readonly memoryRequestBytes: number;
  /** 0: no limit. */
  readonly memoryLimitBytes: number;
};

export function amountsOfContainer({ resources }: Pick<Container, "resources">): ResourceAmounts {
  const quantity = (list: "requests" | "limits", name: string) =>
    parseQuantity(String(resources?.[list]?.[name] ?? "0")) ?? { nanos: 0n, format: "DecimalSI" as const };
  const cpuLimit = quantityMilliValue(quantity("limits", "cpu"));
  return {
    cpuRequest: resources?.requests?.["cpu"] === undefined ? cpuLimit : quantityMilliValue(quantity("requests", "cpu")),
    cpuLimit,
    memoryRequestBytes: quantityValue(quantity("requests", "memory")),
    memoryLimitBytes: quantityValue(quantity("limits", "memory")),
  };
}

/** A container's amounts in a pod with these pod-level resources. Where it has no limit of its own, it gets the pod's. */
export function amountsWithin(
  container: Pick<Container, "resources">,
  resources: ResourceRequirements | undefined,
): ResourceAmounts {
  const own = amountsOfContainer(container);
  if (resources === undefined) return own;
  const whole = amountsOfContainer({ resources });
  return {
    ...own,
    cpuLimit: own.cpuLimit || whole.cpuLimit,
    memoryLimitBytes: own.memoryLimitBytes || whole.memoryLimitBytes,
  };
}

/** The larger of the containers plus sidecars and the largest init step, plus the RuntimeClass's overhead, as upstream computes it. */
export function amountsOfPod(pod: Pod): ResourceAmounts {
  const main = mainContainers(pod).map(amountsOfContainer);
  const init = initContainers(pod).map((container) => ({
    ...amountsOfContainer(container),
    isSidecar: isSidecar(container),
  }));
  const total = (name: keyof ResourceAmounts): number => {
    let [sidecars, largestInitStep] = [0, 0];
    for (const amounts of init) {
      largestInitStep = Math.max(largestInitStep, sidecars + amounts[name]);
      if (amounts.isSidecar) sidecars += amounts[name];
    }
    return Math.max(sidecars + main.reduce((sum, amounts) => sum + amounts[name], 0), largestInitStep);
  };
  // If any container has no limit, the pod has none.
  const limit = (name: keyof ResourceAmounts): number =>
    [...main, ...init].some((amounts) => amounts[name] === 0) ? 0 : total(name);
  // Pod-level resources take precedence over the sum of the containers.
  const whole = amountsOfContainer({ resources: pod.spec?.resources });
  const { cpuRequest: cpu, memoryRequestBytes: memory } = amountsOfContainer({
    resources: { requests: pod.spec?.overhead ?? {} },
  });
  const [cpuLimit, memoryLimit] = [
    whole.cpuLimit || limit("cpuLimit"),
    whole.memoryLimitBytes || limit("memoryLimitBytes"),
  ];
  return {
    cpuRequest: (whole.cpuRequest || total("cpuRequest")) + cpu,
    cpuLimit: cpuLimit === 0 ? 0 : cpuLimit + cpu,
    memoryRequestBytes: (whole.memoryRequestBytes || total("memoryRequestBytes")) + memory,
    memoryLimitBytes: memoryLimit === 0 ? 0 : memoryLimit + memory,
  };
}
