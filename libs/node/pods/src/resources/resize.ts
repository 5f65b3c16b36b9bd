// In-place resize: a container's actual and desired resources, and whether the node can fit the change.
import type { Container, Pod, ResourceRequirements } from "@keelson/api";
import { parseQuantity, quantityMilliValue, quantityValue } from "@keelson/api";
import type { Allocatable } from "../config/resource-value.ts";
import { initContainers, isTerminalPhase, mainContainers } from "../pod-spec.ts";
import type { PodMemory } from "../memory.ts";
import { runningContainer, type RuntimeContainer, type RuntimePod } from "../runtime-view.ts";
import { amountsOfContainer, amountsOfPod } from "./amounts.ts";

/** `Infeasible`: the node is too small. `Deferred`: it would fit once other pods free resources. */
export type ResizeVerdict = "Infeasible" | "Deferred";

/** The reason and message of the condition PodResizePending. */
export type PendingResize = { readonly reason: ResizeVerdict; readonly message: string };

/** Serializes a container's requests and limits for an annotation that survives kubelet restarts. */
export function resourcesText({ resources }: Container): string {
  return JSON.stringify({ limits: resources?.limits ?? {}, requests: resources?.requests ?? {} });
}

/** A running container's actual resources; undefined if unknown. */
export function actualResources(
  memory: PodMemory,
  { id, resources }: RuntimeContainer,
): ResourceRequirements | undefined {
  const text = memory.resized.get(id) ?? resources ?? "";
  return text === "" ? undefined : (JSON.parse(text) as ResourceRequirements);
}

/** `update`: resize in place. `restart`: its resizePolicy requires a restart. */
export function resizeOf(
  memory: PodMemory,
  container: Container,
  running: RuntimeContainer,
): "update" | "restart" | undefined {
  const actual = actualResources(memory, running);
  if (actual === undefined) return undefined;
  const [now, wanted] = [amountsOfContainer({ resources: actual }), amountsOfContainer(container)];
  const changed = [
    ...(now.cpuRequest === wanted.cpuRequest && now.cpuLimit === wanted.cpuLimit ? [] : ["cpu"]),
    ...(now.memoryRequestBytes === wanted.memoryRequestBytes && now.memoryLimitBytes === wanted.memoryLimitBytes
      ? []
      : ["memory"]),
  ];
  if (changed.length === 0) return undefined;
  const restarts = container.resizePolicy?.some(
    ({ resourceName, restartPolicy }) => changed.includes(resourceName) && restartPolicy === "RestartContainer",
  );
  return restarts === true ? "restart" : "update";
}

/** Whether any running container's resources differ from its spec. */
export function isResizing(pod: Pod, runtime: RuntimePod, memory: PodMemory): boolean {
  return [...initContainers(pod), ...mainContainers(pod)].some((container) => {
    const running = runningContainer(runtime, container.name);
    return running !== undefined && resizeOf(memory, container, running) !== undefined;
  });
}

/** Undefined if the pod's new requests fit on the node alongside the other pods. */
export function resizeVerdict(pod: Pod, others: readonly Pod[], allocatable: Allocatable): ResizeVerdict | undefined {
  return pendingResize(pod, others, allocatable)?.reason;
}

/** Like `resizeVerdict`, with upstream's message. */
export function pendingResize(pod: Pod, others: readonly Pod[], allocatable: Allocatable): PendingResize | undefined {
  const own = amountsOfPod(pod);
  const taken = others.filter(({ status }) => !isTerminalPhase(status?.phase)).map(amountsOfPod);
  const [cpu, memory] = [parseQuantity(allocatable["cpu"] ?? ""), parseQuantity(allocatable["memory"] ?? "")];
  const available = {
    cpuRequest: cpu === undefined ? Number.POSITIVE_INFINITY : quantityMilliValue(cpu),
    memoryRequestBytes: memory === undefined ? Number.POSITIVE_INFINITY : quantityValue(memory),
  };
  const amounts = (["memoryRequestBytes", "cpuRequest"] as const).map((name) => ({
    asked: `${name === "cpuRequest" ? "cpu" : "memory"}, requested: ${own[name]}`,
    requested: own[name],
    used: taken.reduce((sum, other) => sum + other[name], 0),
    capacity: available[name],
  }));
  const tooLarge = amounts.find(({ requested, capacity }) => requested > capacity);
  if (tooLarge !== undefined)
    return {
      reason: "Infeasible",
      message: `Node didn't have enough capacity: ${tooLarge.asked}, capacity: ${tooLarge.capacity}`,
    };
  const short = amounts.find(({ requested, used, capacity }) => requested + used > capacity);
  if (short === undefined) return undefined;
  const { asked, used, capacity } = short;
  return {
    reason: "Deferred",
    message: `Node didn't have enough resource: ${asked}, used: ${used}, capacity: ${capacity}`,
  };
}
