// `keelson reboot --all` reboots its own machine last, and ends with it. After the boot, this task takes the remaining steps.
import { finishReboot } from "@keelson/lifecycle";
import { rebootedFor } from "../host/reboot.ts";
import { otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { repeat } from "../repeat.ts";
import { storeAccess } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { rolloutPorts } from "./rollout-ports.ts";
import { readRollout } from "./rollout-store.ts";

/** The task is repeated after this. */
const healthyLimitMs = 300_000;

export function finishOwnReboot({ files, settings, say }: AgentContext): RunningTask | undefined {
  const { name, role, address } = settings;
  if (role !== "control-plane") return undefined;
  const task = repeat("finish keelson reboot --all", async () => {
    const id = rebootedFor(files);
    if (
      id !== undefined &&
      (await readRollout(storeAccess(files, [address, ...otherControlPlanes(files, settings)])))?.id === id
    ) {
      const ports = rolloutPorts(files, { packages: [], drainTimeoutMs: healthyLimitMs, say });
      await finishReboot(ports, { id, ownName: name, holder: `${name} (its agent)`, timeoutMs: healthyLimitMs });
    }
    return { againMs: undefined };
  });
  // A reboot that stays unfinished is reported as the problem `Rollout`.
  return { stop: task.stop };
}
