// The API server on the Node.js adapters, for `main.ts` and for programs that hold one in their own process.
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createGrpcClient } from "@keelson/adapters/grpc";
import {
  compressGzip,
  compressGzipPieces,
  createNodeHttpClient,
  createNodeHttpServer,
  GzipStream,
} from "@keelson/adapters/http";
import { createJwtKeys, verifyJwt, verifySignature } from "@keelson/adapters/tokens";
import {
  createNodeNames,
  createNodeNetProbe,
  createNodeSecrets,
  describeBuild,
  sha256Hex,
  type BaseWorld,
} from "@keelson/adapters/node";
import { readSocketJson } from "@keelson/adapters/socket-json";
import { writeWhole } from "@keelson/adapters/whole-file";
import { followAvoidedNodes } from "@keelson/avoided-nodes";
import { must } from "@keelson/base";
import { createNamedClient, traceStoreClient } from "@keelson/etcd-client";
import { watchCertificates } from "@keelson/process";
import { parseTokenFile } from "./auth/authenticate.ts";
import type { ApiserverConfig } from "./config.ts";
import { readEgressRoutes, selectingEgress } from "./egress/selector.ts";
import { liveTokenKeys } from "./live-token-keys.ts";
import { ensureSelfSigned } from "./self-signed.ts";
import { type ApiserverSecrets, type ApiserverService, createApiserverService } from "./service.ts";
import { kubeletTls, liveTls, tlsOf } from "./tls.ts";
import type { ApiserverWorld } from "./world.ts";

const supervisorTimeoutMs = 3_000;

export type ApiserverAdditions = {
  /** Replaces adapters. */
  readonly world?: Partial<ApiserverWorld>;
  /** Accepted beside those of --token-auth-file. */
  readonly staticTokens?: ApiserverSecrets["staticTokens"];
};

/** Reads the files that `config` names. Nothing runs yet. */
export async function createNodeApiserver(
  world: BaseWorld,
  config: ApiserverConfig,
  additions: ApiserverAdditions = {},
): Promise<ApiserverService> {
  const read = (path: string): string => world.readFile(path);
  await ensureSelfSigned(
    {
      exists: (path) => world.disk.exists(path),
      write: writeWhole,
      create: async (order) => (await import("@keelson/adapters/self-signed")).createSelfSigned(order),
    },
    config,
  );
  const serving = liveTls(config.serving, read, config.protocols.tls);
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
  const signer =
    config.signingEndpoint === undefined ? undefined : await openSigner(world, config, config.signingEndpoint);
  const egress = config.egressFile === undefined ? undefined : readEgressRoutes(config.egressFile, read);
  const { eventLog, logStore } = config;
  const usesNats = eventLog.servers.length + logStore.servers.length > 0 || logStore.serversFile !== undefined;
  const nats = usesNats ? await import("@keelson/adapters/nats") : undefined;
  const { supervisorSocket } = config.monitoring;
  return createApiserverService(
    {
      ...world,
      build: describeBuild(),
      rpcClient: createNamedClient(traceStoreClient(createGrpcClient(), world.telemetry), {
        names: createNodeNames(),
        clock: world.clock,
      }),
      kmsClient: external?.createGrpcJsClient(),
      netProbe: createNodeNetProbe(),
      avoidance: followAvoidedNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress),
      httpServer: createNodeHttpServer(),
      httpClient: egress === undefined ? createNodeHttpClient() : selectingEgress(createNodeHttpClient(), egress),
      egressNetworks: egress && [...egress.keys()],
      eventBus: nats?.openEventBus(world, eventLog, "apiserver"),
      logStores: nats?.openLogStores(world, logStore),
      askSupervisor:
        supervisorSocket === undefined
          ? undefined
          : (path) => readSocketJson(supervisorSocket, path, supervisorTimeoutMs),
      tokenKeys: signer?.tokenKeys ?? tokenKeys,
      compress: compressGzip,
      compressPieces: compressGzipPieces,
      gzipStream: () => new GzipStream(),
      sha256: sha256Hex,
      verifyJwt,
      verifySignature,
      ciphers: createNodeCiphers(),
      files: { disk: world.disk, readFile: read, print: (text) => void process.stdout.write(text) },
      ...additions.world,
    },
    {
      ...config,
      tokenSecondsMax: signer?.tokenSecondsMax ?? config.tokenSecondsMax,
      kubeletTls: kubeletTls(config.kubeletTlsFiles, kubeletClient ?? tlsOf(config.kubeletTlsFiles, read)),
      frontProxyTls: frontProxy ?? tlsOf(config.aggregation.identityFiles, read),
    },
    {
      storeTls: storeClient ?? tlsOf(config.store.tls, read),
      serving: must(serving, "the configuration has been validated"),
      staticTokens: new Map([
        ...(config.tokenAuthFile === undefined ? [] : parseTokenFile(read(config.tokenAuthFile))),
        ...(additions.staticTokens ?? []),
      ]),
    },
  );
}

async function openSigner({ clock, scope, telemetry }: BaseWorld, config: ApiserverConfig, socketPath: string) {
  const { createGrpcJsClient } = await import("@keelson/adapters/grpc-js");
  const { connectSigner } = await import("./auth/external-signer.ts");
  const channel = createGrpcJsClient().connect(`unix:${socketPath}`, undefined);
  return connectSigner(
    { channel, clock, scope, logger: telemetry.logger, parse: (pem) => createJwtKeys(undefined, [pem]) },
    config,
  );
}
