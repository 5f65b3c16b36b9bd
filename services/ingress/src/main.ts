// Entry point of keelson-ingress.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeNetProbe, createNodeSecrets, runMain } from "@keelson/adapters/node";
import { createNodeHttpRelay } from "@keelson/adapters/reverse-proxy";
import { followAvoidedNodes } from "@keelson/avoided-nodes";
import { productVersion } from "@keelson/base";
import { createApiClient, followKubeconfig } from "@keelson/control";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import { ingressHelp, parseIngressConfig } from "./config.ts";
import { createIngressService } from "./service.ts";

await runMain({
  name: "keelson-ingress",
  help: ingressHelp,
  parse: parseIngressConfig,
  create: async (world, config) => {
    const { defaultTls } = config;
    return createIngressService(
      {
        ...world,
        relay: createNodeHttpRelay(),
        netProbe: createNodeNetProbe(),
        avoidance: followAvoidedNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress),
        client: createApiClient({
          http: createNodeHttpClient({ http2: true }),
          clock: world.clock,
          config: followKubeconfig({ ...world, secrets: createNodeSecrets() }, config.kubeconfigFile),
          userAgent: `keelson-ingress/${productVersion}`,
          preferredServer: world.entropy.bytes(1)[0],
        }),
        // The instance name alone is the same on every machine.
        instance: `${config.advertiseAddress}-${world.instanceName ?? config.httpPort}`,
        defaultCertificate:
          defaultTls === undefined
            ? await selfSigned()
            : { certificate: world.readFile(defaultTls.certificateFile), key: world.readFile(defaultTls.keyFile) },
      },
      config,
    );
  },
});

/** With it, a host whose Secret does not exist yet can still be reached by a client that skips verification. */
async function selfSigned(): Promise<KeyPair> {
  const subject = { commonName: "Keelson ingress default certificate", dnsNames: ["ingress.local"] };
  return issueCertificate(await createCa("Keelson ingress"), { ...subject, usage: ["server"] });
}
