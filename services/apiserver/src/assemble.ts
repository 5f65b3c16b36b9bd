// Wires together the shared parts of a running server. Tests supply their own store.
import type { KindTable } from "@keelson/api";
import type { EtcdClient } from "@keelson/etcd-client";
import { History } from "@keelson/history";
import type { UserInfo } from "@keelson/rest";
import { createAdmission } from "./admission/admission.ts";
import { admissionPlugins, readPluginSettings } from "./admission/plugins.ts";
import { createAggregation } from "./aggregation/aggregation.ts";
import { Reservations } from "./allocation/reservations.ts";
import { ServiceAllocator } from "./allocation/service-allocator.ts";
import { serviceRanges } from "./allocation/service-cidrs.ts";
import { createAuditor } from "./audit/auditor.ts";
import { createAuthorizer } from "./auth/authorizer.ts";
import { createTokenAuthenticator } from "./auth/service-account-tokens.ts";
import { authorizerSteps, tokenSources } from "./auth/sources.ts";
import { mayBeAnonymousAt } from "./auth/tokens/config.ts";
import { countReceivedEvents } from "./cache/cache-metrics.ts";
import { WatchCache } from "./cache/watch-cache.ts";
import { withoutDisabled } from "./catalog/runtime-config.ts";
import { servedKinds } from "./catalog/served-kinds.ts";
import type { ApiserverConfig } from "./config.ts";
import { WebhookCaller } from "./egress/webhook-caller.ts";
import { WebhookResolver } from "./egress/webhook-resolver.ts";
import { createEncryptedStore } from "./encryption/encrypted-store.ts";
import { createTransformer } from "./encryption/reloading-transformer.ts";
import { Conversions } from "./extensions/conversions.ts";
import { createFairness } from "./fairness/fairness.ts";
import { createInFlightLimits } from "./fairness/in-flight.ts";
import { NodeLeaseBatches } from "./fairness/node-lease-batches.ts";
import { PastStore } from "./history/past-store.ts";
import { uuid } from "./ids.ts";
import { metricsFreshMs } from "./limits.ts";
import { NodeSummaries } from "./metrics-api/node-summaries.ts";
import { ObservedGrants } from "./auth/observed-grants.ts";
import { RbacHistory } from "./past/rbac-history.ts";
import { createHooks } from "./registry/hooks.ts";
import { SharedFrames } from "./rest/shared-frames.ts";
import type { ApiServer } from "./server.ts";
import { createLookup } from "./storage/lookup.ts";
import { ObjectStore } from "./storage/object-store.ts";
import type { ApiserverWorld } from "./world.ts";

export type Running = {
  readonly server: ApiServer;
  /** Only /readyz changes; requests are still served. */
  readonly failReadiness: () => void;
  readonly drain: () => void;
  readonly setBootstrapped: () => void;
};

/** Wires the parts over `rawStore`; nothing runs yet. */
export function assemble(
  world: ApiserverWorld,
  config: ApiserverConfig,
  rawStore: EtcdClient,
  staticTokens: ReadonlyMap<string, UserInfo>,
): Running {
  const { clock, entropy, telemetry } = world;
  const cache = new WatchCache(clock);
  const transformer = createTransformer(world, config.encryption);
  const encrypted = transformer === undefined ? undefined : createEncryptedStore(rawStore, transformer);
  const store = encrypted?.store ?? rawStore;
  const objects = new ObjectStore(store, cache, clock, encrypted, config.eventTtlSeconds);
  const lookup = createLookup(cache, objects);
  const sleep = (ms: number): Promise<void> => world.scope.sleep(ms);
  const steps = authorizerSteps(world, config);
  const isOpen = steps.some(({ mode }) => mode === "AlwaysAllow");
  const modes = steps.map(({ mode }) => mode);
  const observed = new ObservedGrants(clock, modes);
  const authorizer = createAuthorizer(steps, cache, {
    observed,
    world: world.files && { ...world, readFile: world.files.readFile, sleep, logger: telemetry.logger },
  });
  const history = new History(new PastStore(store, transformer), {
    bytesMax: config.historyIndexBytes,
    seed: clock.monoMs() * 1000,
  });
  const { readers, anonymous } = tokenSources(world, config, (key) => objects.cached(key)?.object);
  const tokens = createTokenAuthenticator({
    clock,
    entropy,
    keys: world.tokenKeys,
    issuers: config.issuers,
    audiences: config.apiAudiences,
    lookup: (resource, namespace, name) =>
      lookup.get(resource === "nodes" ? `/registry/minions/${name}` : `/registry/${resource}/${namespace}/${name}`),
  });
  const aggregation = createAggregation({ world, cache, objects, lookup, identity: config.frontProxyTls });
  const ownKinds = withoutDisabled(servedKinds(cache), config.runtimeConfig);
  const kinds = (): KindTable => aggregation.kinds.with(ownKinds());
  const drainCallbacks = new Set<() => void>();
  let isStopping = false;
  let draining = false;
  let bootstrapped = false;
  const settings = readPluginSettings(world, config.admission);
  const admission = createAdmission(
    admissionPlugins({ ...settings, world, config, lookup, objects, authorizer, kinds }),
  );
  const idle = (): number => admission.waiting();
  const reservations = new Reservations({ objects, world });
  const services = new ServiceAllocator({
    objects,
    entropy,
    reservations,
    ipRanges: () => serviceRanges(objects, config.serviceIpRanges),
    families: config.serviceIpRanges.map(({ family }) => `IPv${family}`),
    nodePorts: config.nodePorts,
  });
  const server: ApiServer = {
    world,
    config,
    store,
    transformer,
    cache,
    objects,
    kinds,
    ownKinds,
    history,
    pastDecisions: { modes, rbac: new RbacHistory(history), observed },
    nodeSummaries: new NodeSummaries(clock, metricsFreshMs),
    authenticator: {
      clock,
      staticTokens,
      serviceAccounts: tokens,
      readers,
      mayBeAnonymous: (path) =>
        config.anonymousAuth && !isOpen && (anonymous === undefined || mayBeAnonymousAt(anonymous, path)),
    },
    tokens,
    authorizer,
    conversions: new Conversions(
      new WebhookCaller(world.httpClient, clock, new WebhookResolver(lookup, objects, world)),
      () => uuid(entropy.bytes(16)),
    ),
    admission,
    admissionManifests: settings.manifests,
    fairness: config.fairness.isFair
      ? createFairness(cache, config.fairness, { clock, telemetry, idle })
      : createInFlightLimits(config.fairness, idle),
    nodeLeaseBatches: new NodeLeaseBatches(clock),
    auditor: createAuditor(world, config.audit),
    hooksOf: createHooks({ config, objects, reservations, services, tokens }),
    aggregation,
    draining: () => draining,
    stopping: () => draining || isStopping,
    bootstrapped: () => bootstrapped,
    onDrain: (callback) => {
      drainCallbacks.add(callback);
      return () => drainCallbacks.delete(callback);
    },
    logReaders: new Map(),
    watches: { open: 0, frames: new SharedFrames() },
  };
  countReceivedEvents(telemetry.metrics, cache, ownKinds);
  telemetry.metrics.onCollect(() => {
    telemetry.metrics.gauge("apiserver_watches_open", "Number of open watches.").set(server.watches.open);
    telemetry.metrics
      .gauge("keelson_follower_revision", "Current store revision of the watch cache.")
      .set(cache.revision);
  });
  return {
    server,
    failReadiness: () => {
      isStopping = true;
    },
    drain: () => {
      draining = true;
      for (const callback of drainCallbacks) callback();
    },
    setBootstrapped: () => {
      bootstrapped = true;
    },
  };
}
