// Entry point of keelson-dns.
import { createNodeHttpClient } from "@keelson/adapters/http";
import {
  createNodeConnections,
  createNodeDatagrams,
  createNodeNetProbe,
  createNodeSecrets,
  interfaceAddresses,
  runMain,
} from "@keelson/adapters/node";
import { followAvoidedNodes } from "@keelson/avoided-nodes";
import { productVersion } from "@keelson/base";
import { type ApiClient, createApiClient, followKubeconfig } from "@keelson/control";
import { dnsHelp, parseDnsConfig } from "./config.ts";
import { followServers } from "./servers.ts";
import { createDnsService } from "./service.ts";

await runMain({
  name: "keelson-dns",
  help: dnsHelp,
  parse: parseDnsConfig,
  create: (world, config) => {
    const clientOf = (kubeconfigFile: string): ApiClient =>
      createApiClient({
        http: createNodeHttpClient({ http2: true }),
        clock: world.clock,
        config: followKubeconfig({ ...world, secrets: createNodeSecrets() }, kubeconfigFile),
        userAgent: `keelson-dns/${productVersion}`,
        preferredServer: world.entropy.bytes(1)[0],
      });
    return createDnsService(
      {
        ...world,
        datagrams: createNodeDatagrams(),
        connections: createNodeConnections(),
        netProbe: createNodeNetProbe(),
        avoidance: followAvoidedNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress),
        client: clientOf(config.kubeconfigFile),
        podsClient: config.podsKubeconfigFile === undefined ? undefined : clientOf(config.podsKubeconfigFile),
        ownAddresses: () => interfaceAddresses().flat(),
        // The instance name alone is the same on every machine.
        instance: `${config.advertiseAddress}-${world.instanceName ?? config.port}`,
        servers: followServers(world, config.forward),
      },
      config,
    );
  },
});
