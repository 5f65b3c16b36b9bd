// Entry point of keelson-proxy.
import { hostname } from "node:os";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import {
  createNodeConnections,
  createNodeDatagrams,
  createNodeIcmpEcho,
  createNodeNetProbe,
  createNodePrograms,
  createNodeSecrets,
  createNodeTcpChallenges,
  readTextFile,
  runMain,
} from "@keelson/adapters/node";
import { followKubeconfig } from "@keelson/control";
import { parseYaml } from "@keelson/process/yaml";
import { parseProxyConfig, proxyHelp } from "./config.ts";
import { chooseForwarder, removeAll } from "./choose-mode.ts";
import { createProxyService } from "./service.ts";

await runMain({
  name: "keelson-proxy",
  help: proxyHelp,
  parse: (argv, env) => parseProxyConfig(argv, env, (path) => parseYaml(readTextFile(path))),
  create: async (world, config) => {
    const programs = createNodePrograms();
    if (config.isCleanup) {
      await removeAll({ programs });
      process.exit(0);
    }
    const path = config.reachabilityStateFile;
    const stateFile = path === undefined ? undefined : { path, disk: world.disk, readFile: readTextFile };
    return createProxyService(
      {
        ...world,
        programs,
        api: followKubeconfig({ ...world, secrets: createNodeSecrets() }, config.kubeconfigFile),
        httpClient: createNodeHttpClient({ http2: true }),
        httpServer: createNodeHttpServer(),
        forwarder: await chooseForwarder(
          { ...world, programs, connections: createNodeConnections(), datagrams: createNodeDatagrams() },
          config,
        ),
        hostname: hostname(),
        probes: {
          icmpEcho: createNodeIcmpEcho(),
          netProbe: createNodeNetProbe(),
          tcpChallenges: createNodeTcpChallenges(),
          stateFile,
        },
      },
      config,
    );
  },
});
