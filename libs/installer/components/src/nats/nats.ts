// A NATS server of the event log. Its configuration file comes from config.ts.
import type { ProcessSpec } from "@keelson/supervisor";
import type { Instance } from "../instance.ts";
import { environment } from "../own-process.ts";
import { natsEnvironment } from "./config.ts";
import { monitoringEnvironment, monitoringProbe } from "./monitoring-path.ts";

export type NatsOptions = {
  readonly binary: string;
  readonly configFile: string;
  /** `host:port` for clients. */
  readonly address: string;
  readonly hasJetStream: boolean;
};

export function natsSpec({ name, home, health }: Instance, options: NatsOptions): ProcessSpec {
  // Live delivery works at once. Streams elect their leaders seconds later, and nothing waits for that.
  const path = options.hasJetStream ? "/healthz?js-enabled-only=true" : "/healthz";
  return {
    name,
    kind: "nats",
    stage: 0,
    command: options.binary,
    args: ["-c", options.configFile],
    env: { ...environment(home), ...natsEnvironment, ...monitoringEnvironment },
    address: options.address,
    logFile: home.layout.log(name),
    probe: monitoringProbe(health, path),
    metricsPort: undefined,
  };
}
