// The store service: starts one member, serves it, and shuts it down without losing anything: it rejects new requests,
// transfers leadership, ends streams, and closes the WAL and the database.
import { AppError, must, utf8 } from "@keelson/base";
import { createEventPublisher } from "@keelson/eventlog-loops";
import type {
  EventBus,
  HttpHandler,
  HttpListener,
  Metrics,
  RpcListener,
  RpcRegistration,
  Secrets,
} from "@keelson/ports";
import { describeCluster, meterTransport, type PeerChannels } from "@keelson/replication";
import { LiveTls, type Service, type TlsFiles, watchCertificates } from "@keelson/process";
import { countTotal } from "./member/running-total.ts";
import { startStoreNode, type StoreNode } from "./member/store-node.ts";
import type { AuthTokenKind } from "./member/auth-tokens.ts";
import { identityFile, type StoreIdentity } from "./member/store-identity.ts";
import { announced } from "./announcement.ts";
import { withInitialMembers } from "./bootstrap/initial-members.ts";
import type { EventLogConfig, StoreConfig } from "./config.ts";
import { PeerAddresses } from "./peer-addresses.ts";
import { PeerNetwork } from "./peer-network.ts";
import { peerRepairService } from "./repair/peer-service.ts";
import { SelfRepair } from "./repair/self-repair.ts";
import { portsOf } from "./urls.ts";
import { createGateway } from "./gateway/gateway.ts";
import { isGatewayPath } from "./gateway/routes.ts";
import { checkWebRequest } from "./gateway/web-guard.ts";
import { createEndpoints, endpointsHandler, type Endpoints } from "./http-endpoints.ts";
import { claimIdentity, requireKnownFormat } from "./identity.ts";
import { drainMs, firstStartBytesMin, streamBytesMax, streamReplicasMax } from "./limits.ts";
import { logLostQuorum } from "./lost-quorum.ts";
import { ReplicaLag, replicaStatusService } from "./replica/lag.ts";
import { recoverIfDue } from "./recovery/recover.ts";
import { exitWhenSuperseded } from "./recovery/superseded.ts";
import { makeSelfSigned } from "./self-signed.ts";
import { Shedding } from "./shedding/shedding.ts";
import { archiveTransferService } from "./rpc/archive-transfer.ts";
import { authService } from "./rpc/auth.ts";
import { awaitFirstRevision } from "./member/first-revision.ts";
import { agreeOnLineageId, peerLineageService } from "./member/lineage-id.ts";
import { backupService } from "./rpc/backup.ts";
import { clusterService } from "./rpc/cluster.ts";
import { electionService } from "./rpc/election.ts";
import { erasureService, peerErasureService } from "./rpc/erasure.ts";
import { guarded } from "./rpc/guard.ts";
import { healthService } from "./rpc/health.ts";
import { historyService } from "./rpc/history.ts";
import { kvService } from "./rpc/kv.ts";
import { leaseService } from "./rpc/lease.ts";
import { lockService } from "./rpc/lock.ts";
import { maintenanceService } from "./rpc/maintenance.ts";
import { sessionsService } from "./rpc/sessions.ts";
import { withReflection } from "./rpc/reflection.ts";
import { StopSignal } from "./rpc/stop-signal.ts";
import { watchService } from "./rpc/watch.ts";
import type { StoreWorld } from "./world.ts";

export function createStoreService(world: StoreWorld, flags: StoreConfig): Service {
  const stop = new StopSignal();
  const listeners: (RpcListener | HttpListener)[] = [];
  let node: StoreNode | undefined;
  let bus: EventBus | undefined;
  let repair: SelfRepair | undefined;
  let serving = false;
  const activity = (): string => (repair?.cause === undefined ? "starting" : `repairing: ${repair.cause}`);
  const endpoints = createEndpoints({
    node: () => node,
    serving: () => serving,
    activity,
    metrics: world.telemetry.metrics,
  });
  return {
    start: async () => {
      const isFirst = !(await world.disk.exists(`${flags.dataDir}/${identityFile}`));
      const config = isFirst ? await withInitialMembers(world, flags) : flags;
      for (const directory of [config.dataDir, config.walDir])
        world.requireRoom?.(directory, isFirst ? firstStartBytesMin : 0);
      await requireKnownFormat(world.disk, config.dataDir);
      await world.lockDirectory(config.dataDir);
      for (const files of [config.clientTls, config.peerTls]) await makeSelfSigned(world, files);
      const peerTls = liveTls(world, config.peerTls);
      const peerClientTls = config.peerClientTls === config.peerTls ? peerTls : liveTls(world, config.peerClientTls);
      const clientTls = liveTls(world, config.clientTls);
      const { initialCluster, peerAddressesFile } = config;
      const { logger } = world.telemetry;
      const peers = new PeerAddresses({ ...world, path: peerAddressesFile, initialCluster, logger });
      peers.watch(world.scope);
      for (const { address, secure } of config.metricsUrls) {
        // With TLS this is a client listener without RPCs, so the same client certificate rules apply.
        const { maxRequestBytes } = config;
        const secured = { address, tls: clientTls, maxRequestBytes, plainHttp: endpoints };
        const listener = secure
          ? world.rpcServer.listen(secured, [])
          : world.httpServer.listen({ address, tls: undefined }, endpointsHandler(endpoints));
        listeners.push(await listener);
      }
      const network = new PeerNetwork(world, config, {
        serverTls: peerTls,
        clientTls: peerClientTls,
        addresses: peers,
      });
      const claim = (): Promise<StoreIdentity> =>
        claimIdentity(world.disk, config, (url) => describeCluster({ ...network.access, url: peers.urlOf(url) }));
      const selfRepair = new SelfRepair(world, config, network);
      repair = selfRepair;
      if (!(await selfRepair.repairIfDue(claim))) return;
      const member = await selfRepair.starting(async () => {
        const identity = await recoverIfDue({ ...world, config, identity: await claim(), peers: network.access });
        return { identity, ...(await startMember(world, config, { identity, network, repair: selfRepair })) };
      });
      if (member === undefined) return;
      const { identity, started, peerChannels } = member;
      node = started;
      const { scope, transport } = started.options;
      const reaches = (id: bigint): boolean => transport.reaches?.(id) ?? false;
      logLostQuorum({ group: started.group, reaches, clock: world.clock, scope, logger });
      exitWhenSuperseded(started, { peers: network.access, exit: world.fatal });
      world.simulation?.observe(started);
      const lag = new ReplicaLag(started, config.dataDir);
      if (started.isReplica()) await lag.start();
      if (started.isReplica() && config.autoPromote) logger.log("warn", "--auto-promote has no effect on a replica");
      await selfRepair.attach(started, peerChannels);
      await announced(started.group, config.advertiseClientUrls, scope);
      await awaitFirstRevision(started);
      if (stop.stopped) return;
      const shedding = new Shedding({ group: started.group, clock: world.clock, scope });
      const served = [
        ...services(started, { stop, shedding, secrets: world.secrets }),
        erasureService(started, peerChannels),
        replicaStatusService(started, lag),
        selfRepair.service,
      ];
      const registrations = guarded(started, withReflection(served, stop), {
        slowMs: config.slowRequestMs,
        timed: config.extensiveMetrics,
        shedding,
      });
      const clients = await listenToClients(world, config, { endpoints, registrations, tls: clientTls });
      listeners.push(...clients);
      serving = true;
      countTraffic(world.telemetry.metrics, clients);
      if (config.eventLog !== undefined) bus = await startPublishing(world, config.eventLog, started);
      const tlsByPort = {
        client: clientTls,
        peer: peerTls,
        "peer-client": peerClientTls === peerTls ? undefined : peerClientTls,
      };
      const certificates = Object.entries(tlsByPort).flatMap(([port, tls]) => (tls === undefined ? [] : { port, tls }));
      watchCertificates({ ...world, scope, certificates });
      logger.log("info", "serving", {
        cluster: identity.clusterId,
        member: identity.memberId,
        clients: config.listenClientUrls.map((url) => url.text),
      });
    },
    stop: async () => {
      stop.stop();
      const member = node;
      // Leadership goes first, so that the others serve while this member still drains.
      if (member?.group.status().role === "leader") await transferLeadership(member);
      await Promise.all(listeners.map((listener) => listener.close(drainMs)));
      await repair?.stop();
      await member?.stop();
      await bus?.close();
    },
    notReady: () => (node === undefined ? [activity()] : node.group.status().leader === undefined ? ["no leader"] : []),
  };
}

type ClientParts = WebParts & { readonly tls: LiveTls | undefined };

/** The listeners of all client URLs: gRPC, and with it HTTP unless that has URLs of its own. */
async function listenToClients(
  world: StoreWorld,
  config: StoreConfig,
  { endpoints, registrations, tls }: ClientParts,
): Promise<RpcListener[]> {
  const { listenClientUrls, listenHttpUrls, maxRequestBytes } = config;
  const web = webHandlers(world, config, { endpoints, registrations });
  const listening: RpcListener[] = [];
  for (const { address, secure, plain } of portsOf(listenHttpUrls)) {
    const options = { address, tls: secure ? tls : undefined, alsoPlain: plain, maxRequestBytes, http: web(!plain) };
    listening.push(await world.rpcServer.listen(options, []));
  }
  for (const { address, secure, plain } of portsOf(listenClientUrls)) {
    const http = listenHttpUrls.length > 0 ? {} : { plainHttp: endpoints, http: web(!plain) };
    const options = { address, tls: secure ? tls : undefined, alsoPlain: plain, maxRequestBytes, ...http };
    listening.push(await world.rpcServer.listen(options, registrations));
  }
  return listening;
}

function countTraffic(metrics: Metrics, listening: readonly RpcListener[]): void {
  const sum = (of: "receivedBytes" | "sentBytes") => () =>
    listening.reduce((bytes, listener) => bytes + (listener.traffic?.()[of] ?? 0), 0);
  const prefix = "etcd_network_client_grpc";
  countTotal(metrics, `${prefix}_received_bytes_total`, "Bytes received from clients.", sum("receivedBytes"));
  countTotal(metrics, `${prefix}_sent_bytes_total`, "Bytes sent to clients.", sum("sentBytes"));
}

type WebParts = { readonly endpoints: Endpoints; readonly registrations: readonly RpcRegistration[] };

/** Everything that is not gRPC on the client URLs: health and metrics for probes, JSON for scripts. */
function webHandlers(
  { clock }: StoreWorld,
  config: StoreConfig,
  { endpoints, registrations }: WebParts,
): (secure: boolean) => HttpHandler {
  const { maxRequestBytes } = config;
  const pause = (): Promise<void> => new Promise((resolve) => clock.soon(resolve));
  const gateway = config.jsonGateway ? createGateway({ registrations, maxRequestBytes, clock, pause }) : undefined;
  return (secure) => async (request, response) => {
    const verdict = checkWebRequest(request, config.web, secure);
    if (!verdict.allowed) {
      response.head(verdict.status, { "content-type": "text/plain; charset=utf-8" });
      response.end(utf8(verdict.message));
    } else if (request.method === "OPTIONS" && verdict.headers["access-control-allow-origin"] !== undefined) {
      response.head(200, verdict.headers);
      response.end();
    } else if (gateway !== undefined && isGatewayPath(request.path)) {
      await gateway(verdict.headers)(request, response);
    } else {
      await endpointsHandler(endpoints, verdict.headers)(request, response);
    }
  };
}

type ServiceParts = { readonly stop: StopSignal; readonly shedding: Shedding; readonly secrets: Secrets };

function services(node: StoreNode, { stop, shedding, secrets }: ServiceParts): RpcRegistration[] {
  return [
    ...kvService(node),
    ...sessionsService(node),
    ...watchService(node, stop, shedding),
    ...leaseService(node, stop),
    ...clusterService(node),
    ...maintenanceService(node, secrets),
    ...authService(node, secrets),
    ...lockService(node),
    ...electionService(node),
    ...historyService(node),
    ...backupService(node),
    ...healthService(node.group, stop),
  ];
}

type MemberParts = {
  readonly identity: StoreIdentity;
  readonly network: PeerNetwork;
  readonly repair: SelfRepair;
};

async function startMember(
  world: StoreWorld,
  config: StoreConfig,
  { identity, network, repair }: MemberParts,
): Promise<{ readonly started: StoreNode; readonly peerChannels: PeerChannels }> {
  const scope = world.scope.child("store");
  const storage = await world.openStorage(`${config.dataDir}/data`);
  const started: { node?: StoreNode } = {};
  const transport = network.transport(scope, [
    ...peerRepairService({
      ...identity,
      token: config.token,
      network,
      values: repair.values,
      started: () => started.node,
    }),
    peerLineageService(() => started.node),
    peerErasureService(() => started.node),
    ...(config.archive === undefined ? [] : archiveTransferService(() => started.node?.archive)),
  ]);
  started.node = await startStoreNode({
    clock: world.clock,
    entropy: world.entropy,
    scope,
    telemetry: world.telemetry,
    disk: world.disk,
    storage,
    transport: meterTransport(transport, { clock: world.clock, metrics: world.telemetry.metrics }),
    raft: network.raftConfig(identity),
    maxRequestBytes: config.maxRequestBytes,
    maxTxnOps: config.maxTxnOps,
    stepSize: world.simulation?.stepSize,
    sha256: () => world.secrets.sha256(),
    quotaBytes: config.quotaBytes,
    disks: () => [config.dataDir, config.walDir].flatMap((directory) => world.diskSpace?.(directory) ?? []),
    progressNotifyMs: config.progressNotifyMs,
    autoCompaction: config.autoCompaction,
    archive: config.archive && {
      settings: config.archive,
      compression: must(world.compression, "a store with an archive can compress"),
      peers: transport,
    },
    authTokens: authTokens(world, config),
    certificateUsers: config.certificateUsers,
    onFatal: repair.onFatal,
    valueRepairs: world.repair && repair.values,
    removeDamagedFiles: () => repair.setAside.remove(),
    onRemoved: world.removed,
  });
  agreeOnLineageId(started.node, transport);
  return { started: started.node, peerChannels: transport };
}

function authTokens(world: StoreWorld, { authToken }: StoreConfig): AuthTokenKind {
  if (authToken.kind === "simple") return authToken;
  const read = (path: string | undefined): string | undefined =>
    path === undefined ? undefined : world.readFile(path);
  const signer = world.secrets.tokenSigner({
    algorithm: authToken.signMethod,
    privateKey: read(authToken.privateKeyFile),
    publicKey: read(authToken.publicKeyFile),
  });
  return { kind: "jwt", signer, ttlMs: authToken.ttlMs };
}

/** Every member runs the publisher, which is active only on the leader. */
async function startPublishing(world: StoreWorld, config: EventLogConfig, node: StoreNode): Promise<EventBus> {
  const bus = await world.openEventBus(config);
  createEventPublisher({
    clock: world.clock,
    entropy: world.entropy,
    scope: node.options.scope,
    telemetry: world.telemetry,
    bus,
    source: node.events,
    config: {
      replay: config.isCaptured === false ? "store" : "jetstream",
      // Three replicas or one. With two, capture would stop whenever either server is down.
      replicas: config.servers.length >= streamReplicasMax ? streamReplicasMax : 1,
      maxBytes: streamBytesMax,
    },
  });
  return bus;
}

async function transferLeadership(node: StoreNode): Promise<void> {
  try {
    await node.group.transferLeadership();
  } catch (error) {
    // There is no other active member. Any others hold an election when they miss the heartbeats.
    if (!(error instanceof AppError)) throw error;
    node.options.telemetry.logger.log("info", "could not transfer leadership", { cause: error });
  }
}

function liveTls(world: StoreWorld, files: TlsFiles | undefined): LiveTls | undefined {
  if (files === undefined) return undefined;
  const tls = new LiveTls(files, world.readFile, world.readRevocationList);
  if (files.revocationFile !== undefined && tls.revoked === undefined)
    throw new AppError("file.unreadable", `cannot read the certificate revocation list ${files.revocationFile}`);
  return tls;
}
