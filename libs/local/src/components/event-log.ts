// The servers of the event log (NATS).
import type { ProcessSpec } from "@keelson/supervisor";
import { environment, natsEnvironment } from "@keelson/components";
import { ports } from "../layout.ts";
import { type ComponentInput } from "./contract.ts";

export function eventLogServer(input: ComponentInput, index: number): ProcessSpec {
  const { options } = input.identity;
  const { natsServer: nats, layout } = input;
  const port = ports.natsClient(options, index);
  return {
    name: `nats-${index}`,
    kind: "nats",
    stage: 0,
    command: nats?.binary ?? "nats-server",
    args: ["-c", nats?.configFile(index) ?? ""],
    env: { ...environment(input), ...natsEnvironment },
    address: `127.0.0.1:${port}`,
    logFile: layout.log(`nats-${index}`),
    // What happens is delivered from then on. What is kept for later has leaders after some seconds more, and nobody waits for that.
    probe: { kind: "http", port: ports.natsMonitor(options, index), path: "/healthz?js-enabled-only=true" },
    metricsPort: undefined,
  };
}
