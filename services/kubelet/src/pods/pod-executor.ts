// Executes a pod plan's actions through CRI. Each action records its result in the worker's memory and as Events. Pulls
// and stops are slow, so they run in the background and wake the worker when they finish.
import { pullStarted, sandboxStopped, type PodAction } from "@keelson/pods";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { pullImage } from "./steps/pull-image.ts";
import { resizeContainer } from "./steps/resize-container.ts";
import { runSandbox } from "./steps/run-sandbox.ts";
import { startContainer } from "./steps/start-container.ts";
import { beginPreStop, beginStop } from "./steps/stop-container.ts";

/** Carries out one action; failures are remembered, not thrown. */
export async function executeAction(world: ExecutorWorld, host: ExecutorHost, action: PodAction): Promise<void> {
  switch (action.kind) {
    case "run-sandbox":
      return await runSandbox(world, host, action.attempt);
    case "stop-sandbox":
      await world.runtime.stopSandbox(action.sandboxId);
      return host.setMemory(sandboxStopped(host.memory(), action.sandboxId, host.runtimePod()));
    case "remove-sandbox":
      return await world.runtime.removeSandbox(action.sandboxId);
    case "remove-container":
      return await world.runtime.removeContainer(action.containerId);
    case "start":
      return await startContainer(world, host, action);
    case "pull":
      host.setMemory(pullStarted(host.memory(), action.container));
      return world.scope.run("pull", () => pullImage(world, host, action.container, action.policy));
    case "resize":
      return await resizeContainer(world, host, action);
    case "pre-stop":
      return beginPreStop(world, host, action);
    case "stop":
      return beginStop(world, host, action);
  }
}
