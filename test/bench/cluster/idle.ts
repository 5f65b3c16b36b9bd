// What a control plane that has just started costs while it has nothing to do.
import { setTimeout as sleep } from "node:timers/promises";
import { cpuSeconds } from "../../harness/process-usage.ts";
import type { Figures } from "../upstream/compare.ts";
import type { ControlPlane } from "../upstream/control-planes.ts";
import { memoryFigures, processFigures, startCpuClock } from "./process-figures.ts";

/** Waits for `settle` seconds, and then measures for `window` seconds. */
export async function measureIdle(
  plane: ControlPlane,
  { settle, window }: { readonly settle: number; readonly window: number },
): Promise<Figures> {
  const start = processFigures(plane, "start, CPU seconds", cpuSeconds);
  await sleep(settle * 1000);
  const cpuSecondsSince = startCpuClock(plane);
  await sleep(window * 1000);
  return {
    ...start,
    ...processFigures(plane, "idle, % of one core", (pid) => (100 * cpuSecondsSince(pid)) / window),
    ...memoryFigures(plane, "idle"),
  };
}
