// Entry point of keelson-controller-manager.
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createNodeHttpClient } from "@keelson/adapters/http-client";
import { createCertificateAuthority } from "@keelson/adapters/identity";
import { createNodeSecrets, sha256Hex } from "@keelson/adapters/node";
import { followLostNodes } from "@keelson/avoided-nodes";
import { runLeader } from "@keelson/control/run-leader";
import { LiveFiles, watchCertificates } from "@keelson/process";
import { controllerManagerHelp, parseControllerManagerConfig } from "./config.ts";
import { createControllerManagerService } from "./service.ts";

await runLeader({
  name: "keelson-controller-manager",
  help: controllerManagerHelp,
  parse: parseControllerManagerConfig,
  create: (world, config) => {
    const { rootCaFile } = config;
    const root = new LiveFiles(() => ({
      ca: rootCaFile === undefined ? (world.api.ca ?? "") : world.readFile(rootCaFile),
    }));
    const certified = { certificate: undefined, reload: () => root.reload() };
    watchCertificates({ ...world, secrets: createNodeSecrets(), certificates: [{ port: "root CA", tls: certified }] });
    const authorities = new Map(
      config.signing.authorities.map(({ signerName, certificateFile, keyFile }) => {
        const files = { certificate: () => world.readFile(certificateFile), key: () => world.readFile(keyFile) };
        return [signerName, createCertificateAuthority(files)];
      }),
    );
    const { hmacSha256 } = createNodeCiphers();
    const lostNodes = followLostNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress);
    return createControllerManagerService(
      { ...world, lostNodes, rootCa: () => root.current.ca, authorities, hmacSha256, sha256: sha256Hex },
      config,
    );
  },
});
