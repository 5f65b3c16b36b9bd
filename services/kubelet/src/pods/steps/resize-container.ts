// Action: resizes a running container to the requests and limits that the node has granted it.
import type { Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  actualAllocation,
  amountsOfContainer,
  containerFailed,
  containerResized,
  currentSandbox,
  linuxResources,
  type PodAction,
  type ResourceAmounts,
  resourcesText,
  sandboxResources,
  withAllocation,
} from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { note } from "../pod-events.ts";

export type Resize = PodAction & { readonly kind: "resize" };

export async function resizeContainer(world: ExecutorWorld, host: ExecutorHost, action: Resize): Promise<void> {
  const { cgroups, clock, memoryCapacityBytes, runtime } = world;
  const { container, containerId: id } = action;
  const { name } = container;
  // The pod may be resized again during the calls below, and what is recorded must be what was sent.
  const { pod } = host;
  try {
    await checkMemoryUsage(world, host, action);
    await cgroups.liftLimits(pod);
    const options = await cgroups.containerOptions();
    await runtime.resizeContainer(id, linuxResources(container, memoryCapacityBytes, pod, options));
    host.setMemory(containerResized(host.memory(), { id, name }, resourcesText(container, pod)));
    note(world, host, "Normal", "Resized", `Resized container ${name}`, container);
  } catch (error) {
    const message = `cannot resize container ${name}: ${describeFailure(error)}`;
    note(world, host, "Warning", "FailedResize", message, container);
    host.setMemory(containerFailed(host.memory(), name, { reason: "FailedResize", message, nowMs: clock.monoMs() }));
  }
  await resizePod(world, host);
}

/** Sets the pod's cgroup after a resize, and tells the runtime. The resize is in force even if that call fails. */
export async function resizePod(world: ExecutorWorld, host: ExecutorHost): Promise<void> {
  await limitPod(world, host);
  const sandbox = currentSandbox(host.runtimePod());
  if (sandbox?.ready !== true) return;
  try {
    await world.runtime.resizeSandbox({ podSandboxId: sandbox.id, ...sandboxResources(actualPod(host)) });
  } catch (error) {
    note(world, host, "Warning", "FailedResize", `cannot tell the runtime the pod's size: ${describeFailure(error)}`);
  }
}

/** Sets the pod's cgroup. Running containers count with what they have, even if a smaller size is due. */
export function limitPod({ cgroups }: ExecutorWorld, host: ExecutorHost): Promise<void> {
  return cgroups.set(actualPod(host));
}

function actualPod(host: ExecutorHost): Pod {
  return withAllocation(host.pod, actualAllocation(host.runtimePod(), host.memory()));
}

/** With cgroup v2 the kernel would accept a limit below the usage, and kill the container to meet it. */
async function checkMemoryUsage(
  { cgroups, runtime }: ExecutorWorld,
  host: ExecutorHost,
  action: Resize,
): Promise<void> {
  const { pod } = host;
  const actual = actualPod(host);
  const { container, containerId } = action;
  await checkLimit("pod memory limit", {
    before: amountsOfContainer({ resources: actual.spec?.resources }),
    after: amountsOfContainer({ resources: pod.spec?.resources }),
    usedBytes: () => cgroups.workingSetBytes(pod),
  });
  await checkLimit("memory limit", {
    before: amountsOfContainer({ resources: actualAllocation(host.runtimePod(), host.memory()).get(container.name) }),
    after: amountsOfContainer(container),
    usedBytes: async () => {
      const stats = (await runtime.containerStats()).find(({ attributes }) => attributes?.id === containerId);
      return Number(stats?.memory?.workingSetBytes?.value ?? 0n);
    },
  });
}

type LimitChange = {
  readonly before: ResourceAmounts;
  readonly after: ResourceAmounts;
  readonly usedBytes: () => Promise<number>;
};

async function checkLimit(what: string, { before, after, usedBytes }: LimitChange): Promise<void> {
  const limit = after.memoryLimitBytes;
  if (limit === 0 || limit >= (before.memoryLimitBytes || Number.POSITIVE_INFINITY)) return;
  const used = await usedBytes();
  if (used >= limit)
    throw new AppError("kubelet.resize", `attempting to set ${what} (${limit}) below current usage (${used})`);
}
