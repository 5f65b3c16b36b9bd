// Entry point of keelson-hollow.
import { createGrpcServer } from "@keelson/adapters/grpc";
import { createNodeSecrets, runMain } from "@keelson/adapters/node";
import { hollowHelp, parseHollowConfig } from "./config.ts";
import { createHollowService } from "./service.ts";

await runMain({
  name: "keelson-hollow",
  help: hollowHelp,
  parse: parseHollowConfig,
  create: async (world, config) => {
    if (config.fleet === undefined) {
      const rpcServer = createGrpcServer({ logger: world.telemetry.logger });
      const httpServer = async () => (await import("@keelson/adapters/http")).createNodeHttpServer();
      return createHollowService({ ...world, rpcServer, httpServer }, config);
    }
    // Imported lazily: the simulated runtime uses no API client, and starts faster without it.
    const { createNodeHttpClient } = await import("@keelson/adapters/http");
    const { followKubeconfig } = await import("@keelson/control");
    const { createFleet } = await import("./nodes/fleet.ts");
    const { parseNodesFile } = await import("./nodes/fleet-nodes.ts");
    const api = followKubeconfig({ ...world, secrets: createNodeSecrets() }, config.fleet.kubeconfigFile);
    const { nodesFile } = config.fleet;
    const named = nodesFile === undefined ? undefined : parseNodesFile(world.readFile(nodesFile), nodesFile);
    return createFleet(
      { ...world, httpClient: createNodeHttpClient({ http2: true }), api },
      { ...config.fleet, named },
    );
  },
});
