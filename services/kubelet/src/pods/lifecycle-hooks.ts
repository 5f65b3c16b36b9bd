// Runs postStart and preStop hooks. A failed preStop hook is only reported, and its run time counts against the grace
// period.
import type { LifecycleHandler } from "@keelson/api";
import { text } from "@keelson/base";
import { describeFailure } from "../cri/rpc-errors.ts";
import { probeOutputMax } from "../limits.ts";
import type { ProbeTarget } from "../prober/contract.ts";
import type { ExecutorWorld } from "./executor-world.ts";

export type HookWorld = Pick<ExecutorWorld, "prober" | "scope"> & {
  readonly runtime: Pick<ExecutorWorld["runtime"], "execSync">;
};

/** Returns undefined if the hook succeeded within `timeoutMs`, otherwise an error message. */
export async function runHook(
  world: HookWorld,
  target: ProbeTarget,
  hook: LifecycleHandler,
  timeoutMs: number,
): Promise<string | undefined> {
  if (hook.sleep !== undefined) {
    await world.scope.sleep(Math.min(timeoutMs, hook.sleep.seconds * 1000));
    return undefined;
  }
  try {
    if (hook.exec !== undefined) {
      const seconds = Math.max(1, Math.ceil(timeoutMs / 1000));
      const answer = await world.runtime.execSync(target.containerId, hook.exec.command ?? [], seconds);
      const output = (text(answer.stdout) + text(answer.stderr)).slice(0, probeOutputMax);
      return answer.exitCode === 0 ? undefined : `command exited with code ${answer.exitCode}: ${output}`;
    }
    if (hook.httpGet === undefined) return undefined;
    const answer = await world.prober.http(target, hook.httpGet, timeoutMs);
    return answer.passed === true ? undefined : answer.output;
  } catch (error) {
    return describeFailure(error);
  }
}
