// The agent task that repeats the checks of `keelson takeover --dry-run` on a standby. It reports what they find as
// problems in `keelson status`, and serves their results as metrics.
import { createNodeHttpServer } from "@keelson/adapters/http";
import { createMetrics } from "@keelson/adapters/telemetry";
import { utf8 } from "@keelson/base";
import type { HttpHandler, HttpListener } from "@keelson/ports";
import { machinePorts, ownAddress } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { checkStandby } from "./check-standby.ts";
import type { StandbyCheck } from "./checks.ts";
import { checkAgainMs, checkEveryMs, pausePerCheckTime } from "./limits.ts";

export function keepCheckingStandby({ files, settings }: AgentContext): RunningTask {
  let checks: readonly StandbyCheck[] = [];
  const check = async () => {
    const beganMs = performance.now();
    try {
      checks = await checkStandby({ files, settings: loadSettings(files.settings), introducesItself: true });
    } catch (error) {
      checks = [];
      throw error;
    }
    const pauseMs = isReady(checks) ? checkEveryMs : checkAgainMs;
    return { againMs: Math.max(pauseMs, pausePerCheckTime * (performance.now() - beganMs)) };
  };
  const hosts = new Set([settings.address, ownAddress(settings.address)]);
  const tasks = [
    repeat("check whether this standby could take over", check, checkAgainMs),
    ...[...hosts].map((host) => serveMetrics(`${host}:${machinePorts.standbyMetrics}`, () => metricsOf(checks))),
  ];
  return {
    warnings: () => tasks.flatMap((task) => task.warnings?.() ?? []),
    problems: () => problemsOf(checks),
    stop: async () => void (await Promise.all(tasks.map(async (task) => task.stop()))),
  };
}

function isReady(checks: readonly StandbyCheck[]): boolean {
  return checks.length > 0 && checks.every(({ result }) => result === "passed");
}

/** The lag has a problem of its own, and a store that does not answer shows among the processes. */
export function problemsOf(checks: readonly StandbyCheck[]): readonly Problem[] {
  return checks.flatMap(({ name, result, message, remedy = "" }) => {
    if (name === "Lag" || result === "passed" || result === "unknown") return [];
    const head = result === "failed" ? "this standby could not take over" : "this standby is not ready to take over";
    return { check: "Standby", message: `${head}: ${message}`, remedy };
  });
}

export function metricsOf(checks: readonly StandbyCheck[]): string {
  const metrics = createMetrics();
  metrics
    .gauge("keelson_standby_ready", "Whether this standby has passed all checks of keelson takeover --dry-run.")
    .set(Number(isReady(checks)));
  const each = metrics.gauge("keelson_standby_check_passed", "Whether this standby has passed the check.");
  for (const { name, result } of checks) each.set(Number(result === "passed"), { check: name });
  return metrics.expose();
}

function serveMetrics(address: string, expose: () => string): RunningTask {
  const handler: HttpHandler = async ({ path }, response) => {
    response.head(path === "/metrics" ? 200 : 404, { "content-type": "text/plain; charset=utf-8" });
    response.end(utf8(path === "/metrics" ? expose() : "not found\n"));
  };
  let listener: HttpListener | undefined;
  const task = repeat("serve this standby's metrics", async (signal) => {
    listener = await createNodeHttpServer().listen({ address, tls: undefined }, handler);
    if (signal.aborted) await listener.close(0);
    return { againMs: undefined };
  });
  return { warnings: task.warnings, stop: () => Promise.resolve(task.stop()).then(() => listener?.close(0)) };
}
