// Entry point of keelson-pod-network.
import { hostname } from "node:os";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodePrograms, createNodeSecrets, runMain } from "@keelson/adapters/node";
import { productVersion } from "@keelson/base";
import { createApiClient, followKubeconfig } from "@keelson/control";
import { cleanUp } from "./clean-up.ts";
import { parsePodNetworkConfig, podNetworkHelp } from "./config.ts";
import { createPodNetworkService } from "./service.ts";

await runMain({
  name: "keelson-pod-network",
  help: podNetworkHelp,
  parse: parsePodNetworkConfig,
  create: async (world, config) => {
    const programs = createNodePrograms();
    if (config.cleanup) {
      await cleanUp({ ...world, programs }, config.cniConfDir, config.runDir);
      process.exit(0);
    }
    const client = createApiClient({
      http: createNodeHttpClient({ http2: true }),
      clock: world.clock,
      config: followKubeconfig({ ...world, secrets: createNodeSecrets() }, config.kubeconfigFile),
      userAgent: `keelson-pod-network/${productVersion}`,
      preferredServer: world.entropy.bytes(1)[0] ?? 0,
    });
    return createPodNetworkService({ ...world, client, programs, hostname: hostname() }, config);
  },
});
