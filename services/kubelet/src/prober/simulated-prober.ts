// The prober for simulated pods, which have no network: the simulated runtime provides the result.
import type { HTTPGetAction } from "@keelson/api";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import type { Prober, ProbeResult, ProbeTarget } from "./contract.ts";

export function createSimulatedProber(runtime: RuntimeClient): Prober {
  const ask = async (
    target: ProbeTarget,
    kind: string,
    port: number | string,
    timeoutMs: number,
  ): Promise<ProbeResult> => {
    const command = ["keelson-probe", kind, String(port)];
    const { exitCode } = await runtime.execSync(target.containerId, command, Math.ceil(timeoutMs / 1000));
    return { passed: exitCode === 0, output: exitCode === 0 ? "" : `${kind} probe failed` };
  };
  return {
    http: (target, { port }: HTTPGetAction, timeoutMs) => ask(target, "http", port, timeoutMs),
    tcp: (target, { port }, timeoutMs) => ask(target, "tcp", port, timeoutMs),
    grpc: (target, { port }, timeoutMs) => ask(target, "grpc", port, timeoutMs),
  };
}
