// The two processes of `keelson relay up`. Their NATS server shares nothing with the event log, which the control plane
// trusts. They start with the cluster if the relay's configuration exists, and otherwise on demand.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { memorySettings } from "@keelson/adapters/memory";
import { environment, findNatsServer } from "@keelson/components";
import { compileCache, type Layout, ownModulesFlag, type ProcessSpec, sourceEnding } from "@keelson/supervisor";
import { ports } from "../layout.ts";
import type { ClusterOptions } from "../options.ts";
import { loopback } from "./input.ts";

export function relayFiles({ dataDir }: Layout): { readonly relayConfig: string; readonly natsConfig: string } {
  return { relayConfig: join(dataDir, "relay", "flags.json"), natsConfig: join(dataDir, "relay", "nats.conf") };
}

export function relayProcesses(options: ClusterOptions, layout: Layout): readonly ProcessSpec[] {
  if (options.storeOnly) return [];
  const { relayConfig, natsConfig } = relayFiles(layout);
  const common = { isOnDemand: !existsSync(relayConfig), metricsPort: undefined };
  const cliMain = join(import.meta.dirname, "../../../../../services/cli/src", `main${sourceEnding}`);
  const healthAddress = `${loopback}:${ports.relayHealth(options)}`;
  const relayWords = ["relay", `--config=${relayConfig}`, `--data-dir=${layout.dataDir}`];
  return [
    {
      ...common,
      name: "relay-nats",
      kind: "relay-nats",
      stage: 0,
      command: findNatsServer() ?? "nats-server",
      args: ["-c", natsConfig, "--jetstream", "--store_dir", layout.data("relay-nats")],
      env: environment({ layout }),
      address: `${loopback}:${ports.relayNats(options)}`,
      logFile: layout.log("relay-nats"),
      probe: { kind: "tcp", port: ports.relayNats(options) },
    },
    {
      ...common,
      name: "relay",
      kind: "relay",
      stage: 2,
      command: process.execPath,
      args: [ownModulesFlag, cliMain, ...relayWords, `--health-address=${healthAddress}`],
      env: { ...environment({ layout }), NODE_COMPILE_CACHE: compileCache, ...memorySettings.relay.env },
      address: healthAddress,
      logFile: layout.log("relay"),
      probe: { kind: "http", port: ports.relayHealth(options), path: "/readyz" },
    },
  ];
}
