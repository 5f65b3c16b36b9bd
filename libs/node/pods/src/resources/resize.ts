// In-place resize: a container's actual and desired resources, and whether the node can fit the change.
import type { Container, Pod, ResourceRequirements } from "@keelson/api";
import { parseQuantity, quantityMilliValue, quantityValue } from "@keelson/api";
import type { Allocatable } from "../config/resource-value.ts";
import { initContainers, isTerminalPhase, mainContainers } from "../pod-spec.ts";
import type { PodMemory } from "../memory.ts";
import { runningContainer, type RuntimeContainer, type RuntimePod } from "../runtime-view.ts";
import { amountsOfContainer, amountsOfPod, amountsWithin, type ResourceAmounts } from "./amounts.ts";
import { reportedPodResources } from "./pod-resources.ts";

/** `Infeasible`: the node is too small. `Deferred`: it would fit once other pods free resources. */
export type ResizeVerdict = "Infeasible" | "Deferred";

/** The reason and message of the condition PodResizePending. */
export type PendingResize = { readonly reason: ResizeVerdict; readonly message: string };

/** A container's own requests and limits, and the pod-level ones for which its cgroup was set. */
type AppliedResources = ResourceRequirements & {
  readonly pod?: ResourceRequirements | undefined;
  /** `pod` is from the status of an unfinished resize, so this container may not have it. */
  readonly needsUpdate?: boolean;
};

/** Serializes a container's requests and limits, and its pod's, for an annotation that survives kubelet restarts. */
export function resourcesText({ resources }: Container, pod?: Pod): string {
  const lists = ({ limits = {}, requests = {} }: ResourceRequirements = {}) => ({ limits, requests });
  const whole = pod?.spec?.resources;
  return JSON.stringify({ ...lists(resources), ...(whole !== undefined && { pod: lists(whole) }) });
}

/** Like `resourcesText`, from a container's `resources` in the pod's status. Undefined if the status says nothing. */
export function reportedResourcesText(resources: ResourceRequirements, pod: Pod): string | undefined {
  const whole = reportedPodResources(pod);
  if (whole === undefined && Object.keys(resources).length === 0) return undefined;
  const isUnfinished = pod.status?.conditions?.some(({ type }) => type === "PodResizeInProgress") === true;
  const { limits = {}, requests = {} } = resources;
  const applied: AppliedResources = { limits, requests, ...(whole && { pod: whole, needsUpdate: isUnfinished }) };
  return JSON.stringify(applied);
}

/** A running container's actual resources; undefined if unknown. */
export function actualResources(memory: PodMemory, running: RuntimeContainer): ResourceRequirements | undefined {
  const applied = appliedResources(memory, running);
  return applied && { limits: applied.limits, requests: applied.requests };
}

/** The pod-level resources when the container was started or last resized; undefined if there were none, or if unknown. */
export function actualPodResources(memory: PodMemory, running: RuntimeContainer): ResourceRequirements | undefined {
  return appliedResources(memory, running)?.pod;
}

function appliedResources(memory: PodMemory, { id, resources }: RuntimeContainer): AppliedResources | undefined {
  const text = memory.resized.get(id) ?? resources ?? "";
  return text === "" ? undefined : (JSON.parse(text) as AppliedResources);
}

/** `update`: resize in place. `restart`: its resizePolicy requires a restart. A pod-level resize updates every container. */
export function resizeOf(
  { pod, memory }: { readonly pod: Pod; readonly memory: PodMemory },
  container: Container,
  running: RuntimeContainer,
): "update" | "restart" | undefined {
  const applied = appliedResources(memory, running);
  if (applied === undefined) return undefined;
  const whole = pod.spec?.resources;
  // Earlier kubelets did not record the pod-level resources. Their containers must not restart because of that.
  const changed = changedResources(
    amountsWithin({ resources: applied }, applied.pod ?? whole),
    amountsWithin(container, whole),
  );
  const restarts = container.resizePolicy?.some(
    ({ resourceName, restartPolicy }) => changed.includes(resourceName) && restartPolicy === "RestartContainer",
  );
  if (restarts === true) return "restart";
  const changedInPod = changedResources(
    amountsOfContainer({ resources: applied.pod }),
    amountsOfContainer({ resources: whole }),
  );
  return changed.length + changedInPod.length > 0 || applied.needsUpdate === true ? "update" : undefined;
}

function changedResources(now: ResourceAmounts, wanted: ResourceAmounts): readonly string[] {
  return [
    ...(now.cpuRequest === wanted.cpuRequest && now.cpuLimit === wanted.cpuLimit ? [] : ["cpu"]),
    ...(now.memoryRequestBytes === wanted.memoryRequestBytes && now.memoryLimitBytes === wanted.memoryLimitBytes
      ? []
      : ["memory"]),
  ];
}

/** Whether any running container's resources differ from its spec. */
export function isResizing(pod: Pod, runtime: RuntimePod, memory: PodMemory): boolean {
  return [...initContainers(pod), ...mainContainers(pod)].some((container) => {
    const running = runningContainer(runtime, container.name);
    return running !== undefined && resizeOf({ pod, memory }, container, running) !== undefined;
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
