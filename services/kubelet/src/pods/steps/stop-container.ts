// Action: stops a container gracefully. The preStop hook and the wait for traffic to drain run concurrently; then the
// container gets its stop signal and the remaining grace period.
import { isTerminating, type Pod } from "@keelson/api";
import { type PodAction, preStopChanged, runningContainer, stopFailed, stopRequested } from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import { graceMinSeconds, lastClientsMaxMs } from "../../limits.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { runHook, type HookWorld } from "../lifecycle-hooks.ts";
import { note } from "../pod-events.ts";

export type Stop = PodAction & { readonly kind: "stop" };

type PreStop = PodAction & { readonly kind: "pre-stop" };

export type StopWorld = HookWorld &
  Pick<ExecutorWorld, "clock" | "events" | "lastClients"> & {
    readonly runtime: Pick<ExecutorWorld["runtime"], "stopContainer">;
  };

/** Runs the preStop hook and the drain; returns the remaining grace period in seconds. */
async function beforeStop(world: StopWorld, host: ExecutorHost, stop: Stop): Promise<number> {
  const { graceSeconds } = stop;
  if (graceSeconds <= 0) return 0;
  const hasRunHook = host.memory().preStops.has(stop.container.id);
  const startedMs = world.clock.monoMs();
  await Promise.all([hasRunHook ? undefined : preStop(world, host, stop), waitForDrain(world, host.pod, stop)]);
  const usedSeconds = Math.floor((world.clock.monoMs() - startedMs) / 1000);
  return graceSeconds - usedSeconds;
}

async function preStop(
  world: StopWorld,
  host: ExecutorHost,
  { container, graceSeconds }: Stop | PreStop,
): Promise<void> {
  const { spec } = host.pod;
  const wanted = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(
    ({ name }) => name === container.name,
  );
  const hook = wanted?.lifecycle?.preStop;
  if (wanted === undefined || hook === undefined) return;
  const target = { pod: host.pod, runtime: host.runtimePod(), container: wanted, containerId: container.id };
  const isNeeded = (): boolean => runningContainer(host.runtimePod(), container.name)?.id === container.id;
  await runHook(world, target, { name: "PreStop", handler: hook, timeoutMs: graceSeconds * 1000, isNeeded });
}

/** Returns at once; the worker is woken when the hook has ended. */
export function beginPreStop(world: StopWorld, host: ExecutorHost, action: PreStop): void {
  host.setMemory(preStopChanged(host.memory(), action.container.id, action.graceSeconds));
  world.scope.run("pre stop", async () => {
    await preStop(world, host, action);
    host.setMemory(preStopChanged(host.memory(), action.container.id, undefined));
    host.wake();
  });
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
    await world.runtime.stopContainer(container.id, Math.max(graceMinSeconds, leftSeconds));
  } catch (error) {
    if (world.scope.stopped) return;
    note(world, host, "Warning", "FailedKillPod", `error killing pod: ${describeFailure(error)}`);
    await world.scope.sleep(1_000);
    host.setMemory(stopFailed(host.memory(), container.id));
  }
  // The pending stop is cleared only after a refresh, so that the plan does not request it twice.
  host.refresh();
}
