// Action: resizes a running container to the requests and limits that the node has granted it.
import { AppError } from "@keelson/base";
import {
  actualAllocation,
  amountsOfContainer,
  containerFailed,
  containerResized,
  linuxResources,
  resourcesText,
  withAllocation,
  type PodAction,
} from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { note } from "../pod-events.ts";

export type Resize = PodAction & { readonly kind: "resize" };

export async function resizeContainer(world: ExecutorWorld, host: ExecutorHost, action: Resize): Promise<void> {
  const { cgroups, clock, memoryCapacityBytes, runtime } = world;
  const { container, containerId: id } = action;
  const { name } = container;
  try {
    await checkMemoryUsage(world, host, action);
    await cgroups.liftLimits(host.pod);
    const options = await cgroups.containerOptions();
    await runtime.resizeContainer(id, linuxResources(container, memoryCapacityBytes, host.pod, options));
    host.setMemory(containerResized(host.memory(), { id, name }, resourcesText(container)));
    note(world, host, "Normal", "Resized", `Resized container ${name}`, container);
  } catch (error) {
    const message = `cannot resize container ${name}: ${describeFailure(error)}`;
    note(world, host, "Warning", "FailedResize", message, container);
    host.setMemory(containerFailed(host.memory(), name, { reason: "FailedResize", message, nowMs: clock.monoMs() }));
  }
  await limitPod(world, host);
}

/** Sets the pod's cgroup. Running containers count with what they have, even if a smaller size is due. */
export function limitPod({ cgroups }: ExecutorWorld, host: ExecutorHost): Promise<void> {
  return cgroups.set(withAllocation(host.pod, actualAllocation(host.runtimePod(), host.memory())));
}

/** With cgroup v2 the kernel would accept a limit below the usage, and kill the container to meet it. */
async function checkMemoryUsage({ runtime }: ExecutorWorld, host: ExecutorHost, action: Resize): Promise<void> {
  const resources = actualAllocation(host.runtimePod(), host.memory()).get(action.container.name);
  const before = amountsOfContainer({ resources }).memoryLimitBytes || Number.POSITIVE_INFINITY;
  const limit = amountsOfContainer(action.container).memoryLimitBytes;
  if (limit === 0 || limit >= before) return;
  const stats = (await runtime.containerStats()).find(({ attributes }) => attributes?.id === action.containerId);
  const used = Number(stats?.memory?.workingSetBytes?.value ?? 0n);
  if (used >= limit)
    throw new AppError("kubelet.resize", `attempting to set memory limit (${limit}) below current usage (${used})`);
}
