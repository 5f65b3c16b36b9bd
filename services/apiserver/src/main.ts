// Entry point of keelson-apiserver.
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { compressGzip, compressGzipPieces, createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import { createJwtKeys, verifyJwt, verifySignature } from "@keelson/adapters/tokens";
import { openEventBus, openLogStores } from "@keelson/adapters/nats";
import { createNodeNames, createNodeNetProbe, createNodeSecrets, describeBuild, runMain } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { must } from "@keelson/base";
import { createNamedClient } from "@keelson/feeds";
import { watchCertificates } from "@keelson/process";
import { parseTokenFile } from "./auth/authenticate.ts";
import { apiserverHelp, parseApiserverConfig } from "./config.ts";
import { liveTokenKeys } from "./live-token-keys.ts";
import { ensureSelfSigned } from "./self-signed.ts";
import { createApiserverService } from "./service.ts";
import { kubeletTls, liveTls, tlsOf } from "./tls.ts";

await runMain({
  name: "keelson-apiserver",
  help: apiserverHelp,
  parse: parseApiserverConfig,
  create: async (world, config) => {
    const read = (path: string): string => world.readFile(path);
    await ensureSelfSigned(
      {
        exists: (path) => world.disk.exists(path),
        write: writeWhole,
        create: async (order) => (await import("@keelson/adapters/self-signed")).createSelfSigned(order),
      },
      config,
    );
    const serving = liveTls(config.serving, read);
    const storeClient = liveTls(config.store.tls, read);
    const kubeletClient = liveTls(config.kubeletTlsFiles, read);
    const frontProxy = liveTls(config.aggregation.identityFiles, read);
    const tokenKeys = liveTokenKeys(config, { read, parse: createJwtKeys });
    watchCertificates({
      ...world,
      secrets: createNodeSecrets(),
      certificates: [
        { port: "service accounts", tls: tokenKeys },
        ...(serving === undefined ? [] : [{ port: "serving", tls: serving }]),
        ...(storeClient === undefined ? [] : [{ port: "store", tls: storeClient }]),
        ...(kubeletClient === undefined ? [] : [{ port: "kubelet", tls: kubeletClient }]),
        ...(frontProxy === undefined ? [] : [{ port: "aggregated APIs", tls: frontProxy }]),
      ],
    });
    // Only an encryption configuration can name a KMS plugin.
    const external = config.encryption.configFile === undefined ? undefined : await import("@keelson/adapters/grpc-js");
    return createApiserverService(
      {
        ...world,
        build: describeBuild(),
        rpcClient: createNamedClient(createGrpcClient(), { names: createNodeNames(), clock: world.clock }),
        kmsClient: external?.createExternalGrpcClient(),
        netProbe: createNodeNetProbe(),
        httpServer: createNodeHttpServer(),
        httpClient: createNodeHttpClient(),
        eventBus: openEventBus(world, config.eventLog, "apiserver"),
        logStores: openLogStores(world, config.logStore),
        tokenKeys,
        compress: compressGzip,
        compressPieces: compressGzipPieces,
        verifyJwt,
        verifySignature,
        ciphers: createNodeCiphers(),
        files: { disk: world.disk, readFile: read, print: (text) => void process.stdout.write(text) },
      },
      {
        ...config,
        kubeletTls: kubeletTls(config.kubeletTlsFiles, kubeletClient ?? tlsOf(config.kubeletTlsFiles, read)),
        frontProxyTls: frontProxy ?? tlsOf(config.aggregation.identityFiles, read),
      },
      {
        storeTls: storeClient ?? tlsOf(config.store.tls, read),
        serving: must(serving, "the configuration has been validated"),
        staticTokens: config.tokenAuthFile === undefined ? new Map() : parseTokenFile(read(config.tokenAuthFile)),
      },
    );
  },
});
