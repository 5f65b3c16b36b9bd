// Action: resizes a running container to the requests and limits in its spec.
import { containerFailed, containerResized, linuxResources, resourcesText, type PodAction } from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { note } from "../pod-events.ts";

export type Resize = PodAction & { readonly kind: "resize" };

export async function resizeContainer(world: ExecutorWorld, host: ExecutorHost, action: Resize): Promise<void> {
  const { cgroups, clock, memoryCapacityBytes, runtime } = world;
  const { container, containerId: id } = action;
  const { name } = container;
  await cgroups.liftLimits(host.pod);
  try {
    await runtime.resizeContainer(id, linuxResources(container, memoryCapacityBytes));
    host.setMemory(containerResized(host.memory(), { id, name }, resourcesText(container)));
    note(world, host, "Normal", "Resized", `Resized container ${name}`, container);
  } catch (error) {
    const message = `cannot resize container ${name}: ${describeFailure(error)}`;
    note(world, host, "Warning", "FailedResize", message, container);
    host.setMemory(containerFailed(host.memory(), name, { reason: "FailedResize", message, nowMs: clock.wallMs() }));
  }
  await cgroups.set(host.pod);
}
