// Runs postStart and preStop hooks. What a hook prints goes to the kubelet's log and not into Events, as upstream,
// because it may hold secrets.
import type { HTTPGetAction, LifecycleHandler } from "@keelson/api";
import { text } from "@keelson/base";
import { describeFailure } from "../cri/rpc-errors.ts";
import { probeOutputMax } from "../limits.ts";
import type { ProbeTarget } from "../prober/contract.ts";
import { notTls } from "../prober/http-probe.ts";
import type { ExecutorWorld } from "./executor-world.ts";
import { note } from "./pod-events.ts";

export type HookWorld = Pick<ExecutorWorld, "events" | "prober" | "scope"> & {
  readonly runtime: Pick<ExecutorWorld["runtime"], "execSync">;
  readonly telemetry: Pick<ExecutorWorld["telemetry"], "logger">;
};

export type Hook = {
  readonly name: "PostStart" | "PreStop";
  readonly handler: LifecycleHandler;
  readonly timeoutMs: number;
  /** A sleep ends early once this is false. */
  readonly isNeeded: () => boolean;
};

const sleepStepMs = 1_000;

/** Whether the hook succeeded in time. A failure is recorded as an Event. */
export async function runHook(world: HookWorld, target: ProbeTarget, hook: Hook): Promise<boolean> {
  const problem = await problemOf(world, target, hook).catch(describeFailure);
  if (problem === undefined || world.scope.stopped) return problem === undefined;
  const { container, pod } = target;
  const where = { pod: `${pod.metadata?.namespace}/${pod.metadata?.name}`, container: container.name };
  world.telemetry.logger.log("warn", "a lifecycle hook failed", { ...where, hook: hook.name, reason: problem });
  note(world, target, "Warning", `Failed${hook.name}Hook`, `${hook.name}Hook failed`, container);
  return false;
}

async function problemOf(world: HookWorld, target: ProbeTarget, hook: Hook): Promise<string | undefined> {
  const { handler, timeoutMs } = hook;
  if (handler.sleep !== undefined) {
    let leftMs = Math.min(timeoutMs, handler.sleep.seconds * 1000);
    for (; leftMs > 0 && hook.isNeeded() && !world.scope.stopped; leftMs -= sleepStepMs)
      await world.scope.sleep(Math.min(leftMs, sleepStepMs));
    return undefined;
  }
  if (handler.httpGet !== undefined) return await request(world, target, { action: handler.httpGet, timeoutMs });
  if (handler.exec === undefined) return "only exec, httpGet and sleep are valid handlers";
  const seconds = Math.max(1, Math.ceil(timeoutMs / 1000));
  const answer = await world.runtime.execSync(target.containerId, handler.exec.command ?? [], seconds);
  const output = (text(answer.stdout) + text(answer.stderr)).slice(0, probeOutputMax);
  return answer.exitCode === 0 ? undefined : `command exited with code ${answer.exitCode}: ${output}`;
}

/** Any response is a success, whatever its status. */
async function request(
  world: HookWorld,
  target: ProbeTarget,
  { action, timeoutMs }: { readonly action: HTTPGetAction; readonly timeoutMs: number },
): Promise<string | undefined> {
  const { passed, status, output } = await world.prober.http(target, action, timeoutMs, "lifecycle");
  if (passed === true || status !== undefined) return undefined;
  if (!output.endsWith(notTls)) return output;
  const httpHeaders = (action.httpHeaders ?? []).filter(({ name }) => name.toLowerCase() !== "authorization");
  const problem = await request(world, target, { action: { ...action, scheme: "HTTP", httpHeaders }, timeoutMs });
  const message = "request to HTTPS lifecycle hook got HTTP response, retry with HTTP succeeded";
  if (problem === undefined) note(world, target, "Warning", "LifecycleHTTPFallback", message);
  return problem;
}
