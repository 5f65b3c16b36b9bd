// The entry point of leader-elected services.
import { openEventBus } from "@keelson/adapters/event-bus";
import { createNodeHttpClient } from "@keelson/adapters/http-client";
import { createNodeLifelines } from "@keelson/adapters/lifelines";
import { traceHttpClient } from "@keelson/adapters/traced-http-client";
import { hostname } from "node:os";
import { type BaseWorld, createNodeSecrets, type MainOptions, runMain } from "@keelson/adapters/node";
import { toHex } from "@keelson/base";
import { followKubeconfig } from "../client/live-kubeconfig.ts";
import type { LeaderConfig } from "../leadership/leader-flags.ts";
import type { LeaderWorld } from "../leadership/leader-service.ts";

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
