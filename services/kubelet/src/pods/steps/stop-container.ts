// Action: stops a container gracefully. The preStop hook and the wait for traffic to drain run concurrently; then the
// container gets its stop signal and the remaining grace period.
import type { Pod } from "@keelson/api";
import { isTerminating, stopRequested, stopFailed, type PodAction } from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import { graceMinSeconds, lastClientsMaxMs } from "../../limits.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { runHook, type HookWorld } from "../lifecycle-hooks.ts";
import { note } from "../pod-events.ts";

export type Stop = PodAction & { readonly kind: "stop" };

export type StopWorld = HookWorld &
  Pick<ExecutorWorld, "clock" | "events" | "lastClients"> & {
    readonly runtime: Pick<ExecutorWorld["runtime"], "stopContainer">;
  };

/** Runs the preStop hook and the drain; returns the remaining grace period in seconds. */
async function beforeStop(world: StopWorld, host: ExecutorHost, stop: Stop): Promise<number> {
  const { graceSeconds } = stop;
  if (graceSeconds <= 0) return graceSeconds;
  const startedMs = world.clock.monoMs();
  await Promise.all([preStop(world, host, stop), waitForDrain(world, host.pod, stop)]);
  const usedSeconds = Math.floor((world.clock.monoMs() - startedMs) / 1000);
  return Math.max(Math.min(graceMinSeconds, graceSeconds), graceSeconds - usedSeconds);
}

async function preStop(world: StopWorld, host: ExecutorHost, { container, graceSeconds }: Stop): Promise<void> {
  const { spec } = host.pod;
  const wanted = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(
    ({ name }) => name === container.name,
  );
  const hook = wanted?.lifecycle?.preStop;
  if (wanted === undefined || hook === undefined) return;
  const target = { pod: host.pod, runtime: host.runtimePod(), container: wanted, containerId: container.id };
  const problem = await runHook(world, target, hook, graceSeconds * 1000);
  if (problem !== undefined)
    note(world, host, "Warning", "FailedPreStopHook", `PreStopHook failed: ${problem}`, wanted);
}

/** Waits for traffic to drain. Only a deleted pod leaves its Services, and sidecars stop after the drain anyway. */
async function waitForDrain(world: StopWorld, pod: Pod, { container, graceSeconds }: Stop): Promise<void> {
  const isMain = pod.spec?.containers.some(({ name }) => name === container.name) === true;
  if (!isMain || !isTerminating(pod)) return;
  await world.lastClients(pod.metadata?.uid ?? "", Math.min(lastClientsMaxMs, graceSeconds * 500));
}

/** Returns at once; the worker is woken when the container has ended. */
export function beginStop(world: StopWorld, host: ExecutorHost, action: Stop): void {
  // A repeated stop with a shorter grace period does not run the hook again.
  const isFirst = !host.memory().stopping.has(action.container.id);
  host.setMemory(stopRequested(host.memory(), action.container.id, action));
  world.scope.run("stop", () => stop(world, host, action, isFirst));
}

async function stop(world: StopWorld, host: ExecutorHost, action: Stop, isFirst: boolean): Promise<void> {
  const { container } = action;
  note(world, host, "Normal", "Killing", action.message, { name: container.name });
  try {
    const leftSeconds = isFirst ? await beforeStop(world, host, action) : action.graceSeconds;
    await world.runtime.stopContainer(container.id, leftSeconds);
  } catch (error) {
    if (world.scope.stopped) return;
    note(world, host, "Warning", "FailedKillPod", `error killing pod: ${describeFailure(error)}`);
    await world.scope.sleep(1_000);
    host.setMemory(stopFailed(host.memory(), container.id));
  }
  // The pending stop is cleared only after a refresh, so that the plan does not request it twice.
  host.refresh();
}
