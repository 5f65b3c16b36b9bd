// The entry point of leader-elected services.
import { hostname } from "node:os";
import { toHex } from "@keelson/base";
import { followKubeconfig, type LeaderConfig, type LeaderWorld } from "@keelson/control";
import { createNodeHttpClient } from "../http/client.ts";
import { openEventBus } from "../nats/open-event-bus.ts";
import { traceHttpClient } from "../telemetry/traced-http-client.ts";
import { createNodeLifelines } from "./lifelines.ts";
import { runMain, type BaseWorld, type MainOptions } from "./run-main.ts";
import { createNodeSecrets } from "./secrets.ts";

/** Runs a leader-elected service, configured by its flags, until the process is told to stop. */
export async function runLeader<Config extends LeaderConfig>(
  options: Omit<MainOptions<Config>, "create"> & {
    readonly create: (world: BaseWorld & LeaderWorld, config: Config) => ReturnType<MainOptions<Config>["create"]>;
  },
): Promise<void> {
  await runMain<Config>({
    ...options,
    create: (world, config) =>
      options.create(
        {
          ...world,
          httpClient: traceHttpClient(createNodeHttpClient({ http2: true }), world.telemetry),
          api: followKubeconfig({ ...world, secrets: createNodeSecrets() }, config.kubeconfigFile),
          eventBus: openEventBus(world, config.eventLog, options.name.replace("keelson-", "")),
          lifelines: createNodeLifelines(world.lifeline, world.followers),
          identity: `${hostname()}_${process.pid}_${toHex(world.entropy.bytes(4))}`,
        },
        config,
      ),
  });
}
