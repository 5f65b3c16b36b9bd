// The API server as a service: store client, watch cache, HTTP, system objects.
import { createEtcdClient } from "@keelson/etcd-client";
import type { Follower } from "@keelson/eventlog-loops";
import type { HttpListener, TlsMaterial } from "@keelson/ports";
import type { Service } from "@keelson/process";
import type { UserInfo } from "@keelson/rest";
import { runPolicyStatusController } from "./admission/policy-status.ts";
import { publishCas, runAuthenticationConfigMapController } from "./aggregation/authentication-config-map.ts";
import { runAggregationController } from "./aggregation/controller.ts";
import { repairAllocations } from "./allocation/repair-loop.ts";
import { assemble } from "./assemble.ts";
import { type EndpointReconciler, startEndpointReconciler } from "./bootstrap/endpoints.ts";
import { holdIdentityLease } from "./bootstrap/identity-lease.ts";
import { retryStartStep } from "./bootstrap/retry-start-step.ts";
import { recordStoreRepairs } from "./bootstrap/store-repair-events.ts";
import { bootstrapSystem } from "./bootstrap/system-objects.ts";
import { feedCache } from "./cache/feeder.ts";
import { indexByNode } from "./cache/index-by-node.ts";
import type { WatchCache } from "./cache/watch-cache.ts";
import type { ApiserverConfig } from "./config.ts";
import { runCrdController } from "./extensions/definitions.ts";
import { runFlowControlController } from "./fairness/conditions.ts";
import { createHandler } from "./filters/handler.ts";
import { createRequestMetrics } from "./filters/request-metrics.ts";
import { followHistory } from "./history/follow-history.ts";
import { runRelay } from "./monitoring/component-relay.ts";
import { runComponentServices } from "./monitoring/component-services.ts";
import { runQuotaController } from "./quota/run-controller.ts";
import { warmDocuments } from "./routes/non-resource.ts";
import type { ApiServer } from "./server.ts";
import { runCompactor } from "./storage/compaction.ts";
import { StoreHealth } from "./storage/store-health.ts";
import type { ApiserverWorld } from "./world.ts";

/** What the entry point read from files. */
export type ApiserverSecrets = {
  readonly storeTls: Partial<TlsMaterial> | undefined;
  readonly serving: TlsMaterial;
  readonly staticTokens: ReadonlyMap<string, UserInfo>;
};

/** `cache` is exposed for inspecting a running server. */
export type ApiserverService = Service & { readonly cache: WatchCache };

const stopGraceMs = 3_000;

export function createApiserverService(
  world: ApiserverWorld,
  config: ApiserverConfig,
  secrets: ApiserverSecrets,
): ApiserverService {
  const { clock, telemetry } = world;
  const remote = createEtcdClient({
    rpcClient: world.rpcClient,
    endpoints: config.store.endpoints,
    tls: secrets.storeTls,
    clock,
    telemetry,
    probe: world.netProbe,
  });
  const { shutdownDelayMs } = config.protocols;
  const storeHealth = new StoreHealth();
  const running = assemble(world, config, world.localStore?.client ?? remote, secrets.staticTokens);
  const listeners: HttpListener[] = [];
  let follower: Follower | undefined;
  let endpoints: EndpointReconciler | undefined;
  return {
    cache: running.server.cache,
    start: async () => {
      await running.server.admissionManifests.load();
      world.scope.run("admission manifests", (scope) => running.server.admissionManifests.follow(scope));
      const { autoSyncIntervalMs } = config.store;
      if (autoSyncIntervalMs > 0)
        world.scope.run("store members", (scope) => remote.autoSync(autoSyncIntervalMs, scope));
      follower = await retryStartStep(world, () => feedCache(running.server, world));
      // Otherwise the first request of a kubelet would build it in one step, to be authorized.
      await indexByNode(running.server.cache.collection("pods"), clock);
      const handler = createHandler(
        running.server,
        createRequestMetrics(world.telemetry.metrics, running.server.kinds),
      );
      for (const address of [config.listenAddress, ...config.extraListenAddresses]) {
        const listener = await world.httpServer.listen(
          { address, tls: secrets.serving, hasHttp2: config.protocols.hasHttp2 },
          handler,
        );
        listeners.push(listener);
        world.telemetry.logger.log("info", "serving", { address: listener.address });
      }
      await retryStartStep(world, () => bootstrapSystem(running.server));
      running.setBootstrapped();
      if (config.defersOpenApi !== true) warmDocuments(running.server.kinds());
      world.scope.run("store health", (scope) => storeHealth.follow(running.server.store, clock, scope));
      world.scope.run("history", (scope) => followHistory(running.server, telemetry.logger, scope));
      world.scope.run("policies", (scope) => runPolicyStatusController(running.server, scope));
      world.scope.run("flows", (scope) => runFlowControlController(running.server, scope));
      world.scope.run("quotas", (scope) => runQuotaController(running.server, scope));
      world.scope.run("definitions", (scope) => runCrdController(running.server, scope));
      await retryStartStep(world, () => publishCas(running.server, secrets.serving));
      world.scope.run("authorities", (scope) =>
        runAuthenticationConfigMapController(running.server, secrets.serving, scope),
      );
      world.scope.run("aggregation", (scope) => runAggregationController(running.server, scope));
      world.scope.run("allocations", (scope) => repairAllocations(running.server, scope));
      const { compactionIntervalMs: intervalMs } = config.store;
      if (intervalMs > 0) {
        const compaction = { store: running.server.store, logger: world.telemetry.logger, intervalMs };
        world.scope.run("compaction", (scope) => runCompactor(compaction, scope));
      }
      if (config.protocols.reconcilesEndpoints) endpoints = startEndpointReconciler(running.server, world.scope);
      if (config.holdsLease === true) world.scope.run("lease", (scope) => holdIdentityLease(running.server, scope));
      if (running.server.store.repairs !== undefined)
        world.scope.run("store-repairs", (scope) => recordStoreRepairs(running.server, scope));
      publishComponentMetrics(running.server, secrets.serving);
    },
    extraStopMs: shutdownDelayMs,
    stop: async () => {
      if (shutdownDelayMs > 0) running.failReadiness();
      await endpoints?.withdraw();
      if (shutdownDelayMs > 0) await world.scope.sleep(shutdownDelayMs);
      running.drain();
      await Promise.all(listeners.map((listener) => listener.close(stopGraceMs)));
      await running.server.auditor?.close();
      follower?.stop();
      running.server.store.close();
    },
    notReady: () => [
      ...(running.server.cache.ready ? [] : ["the watch cache has not synced yet"]),
      ...(running.server.bootstrapped() ? [] : ["the system objects have not been created yet"]),
      ...(running.server.stopping() ? ["shutting down"] : []),
      ...(storeHealth.answers ? [] : ["the store is not responding"]),
    ],
  };
}

function publishComponentMetrics(server: ApiServer, tls: TlsMaterial): void {
  const { scope } = server.world;
  const { components } = server.config.monitoring;
  if (components.length === 0) return;
  const host = server.config.advertiseAddress.replace(/:\d+$/, "");
  for (const component of components.filter((one) => one.host !== ""))
    scope.run("component metrics", (own) => runRelay(server, { component, host, tls }, own));
  const publication = { components, ip: host.replace(/^\[|\]$/g, "") };
  scope.run("component services", (own) => runComponentServices(server, publication, own));
}
