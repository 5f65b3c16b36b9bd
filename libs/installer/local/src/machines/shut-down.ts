// Stops the pods of a node gracefully, through its kubelet: with their hooks and grace periods, lowest priority first.
import type { Supervisor } from "@keelson/supervisor";
import { isOn, type NodeMachine, onNode } from "./node-machine.ts";
import { attempt } from "./system-command.ts";

/** On the node. Its /run is empty again after each boot. */
export const shutdownFile = "/run/keelson-shutdown";

/** A kubelet that takes longer is killed. */
const kubeletLimitMs = 15 * 60_000;

/** Resolves when the kubelet has exited. `force` kills it. Containers that it has not stopped are left to `powerOff`. */
export async function stopPods(machine: NodeMachine, supervisor: Supervisor, force: AbortSignal): Promise<void> {
  if (force.aborted || !isOn(machine)) return;
  const [nsenter = "", ...words] = onNode(machine);
  attempt(nsenter, ...words, "touch", shutdownFile);
  const kubelet = machine.name;
  const kill = (): void => void supervisor.act("kill", kubelet);
  force.addEventListener("abort", kill);
  supervisor.respec(kubelet, (spec) => ({ ...spec, drainMs: kubeletLimitMs }));
  await supervisor.act("stop", kubelet);
  supervisor.respec(kubelet, ({ drainMs: _drainMs, ...spec }) => spec);
  force.removeEventListener("abort", kill);
}
