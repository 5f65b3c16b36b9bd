// A leader-elected service. Standbys keep their informers running, so a takeover needs one Lease write and no relist.
import { type EventSubject, objectKey } from "@keelson/api";
import { createPrng, toHex, type Prng } from "@keelson/base";
import { createResourceFeed } from "@keelson/eventlog-loops";
import type { Clock, Entropy, EventBus, HttpClient, Lifelines, OwnedScope, Scope, Telemetry } from "@keelson/ports";
import type { Service } from "@keelson/process";
import { meterHttpClient } from "../client/metered-http.ts";
import { createApiClient } from "../client/api-client.ts";
import type { ApiClient, Authority } from "../client/contract.ts";
import { createEventRecorder, type EventRecorder } from "../client/event-recorder.ts";
import type { ClientConfig } from "../client/kubeconfig.ts";
import type { Informers } from "../informer/contract.ts";
import { createInformers } from "../informer/informers.ts";
import type { Lead, Leadership } from "./contract.ts";
import { createLeadership, type LostNodes } from "./leader-elector.ts";
import type { LeaderConfig } from "./leader-flags.ts";

export type LeaderWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly httpClient: HttpClient;
  /** API server addresses and this process's credentials. */
  readonly api: ClientConfig;
  /** Undefined: changes come from the API server's watch. */
  readonly eventBus: EventBus | undefined;
  /** If undefined, a dead leader is detected only by lease expiry. */
  readonly lifelines?: Lifelines | undefined;
  readonly lostNodes?: LostNodes | undefined;
  /** Unique per process. */
  readonly identity: string;
};

/** Exposes the informers and the leadership state for inspection from outside. */
export type LeaderService = Service & { readonly informers: Informers; readonly leadership: Leadership };

/** The dependencies handed to the leader's work. */
export type LeaderTools = {
  readonly client: ApiClient;
  readonly informers: Informers;
  readonly recorder: EventRecorder;
  /** Fencing information for the leader's writes; undefined if leader election is disabled. */
  readonly authority: Authority | undefined;
  readonly prng: Prng;
};

/**
 * Creates a service that campaigns for its Lease. `prepare` declares the informers and returns the work to run as
 * leader. That work starts once the view contains everything the previous leader had seen.
 */
export function createLeaderService(
  world: LeaderWorld,
  config: Pick<LeaderConfig, "leaderElect" | "lease">,
  userAgent: string,
  prepare: (tools: LeaderTools) => (term: Scope) => Promise<void> | void,
): LeaderService {
  const { clock, entropy, scope, telemetry, eventBus: bus } = world;
  const { logger, metrics } = telemetry;
  const prng = createPrng(toHex(entropy.bytes(8)));
  const connect = (): ApiClient =>
    createApiClient({
      http: meterHttpClient(world.httpClient, world.telemetry.metrics, clock),
      clock,
      config: world.api,
      userAgent,
      preferredServer: prng.below(64),
    });
  const client = connect();
  // Separate connections, so that a renewal does not queue behind the initial lists or a burst of writes.
  const electionClient = connect();
  const informers = createInformers({
    client,
    clock,
    prng: prng.fork("informers"),
    logger,
    feed:
      bus === undefined
        ? undefined
        : (hooks) => createResourceFeed({ clock, entropy, scope, telemetry, bus, ...hooks }),
  });
  const leadership = createLeadership(
    {
      client: electionClient,
      clock,
      prng: prng.fork("leadership"),
      logger,
      lifelines: world.lifelines,
      lostNodes: world.lostNodes,
    },
    { ...config.lease, identity: world.identity, releaseOnCancel: true },
  );
  const master = metrics.gauge("leader_election_master_status", "1 if this process is the leader, otherwise 0.");
  metrics.onCollect(() => master.set(!config.leaderElect || leadership.leading ? 1 : 0, { name: config.lease.name }));
  const isGone = (subject: EventSubject): boolean => isDeleted(informers, subject);
  const act = prepare({
    client,
    informers,
    recorder: createEventRecorder({ client, clock, prng: prng.fork("events"), logger, scope, isGone }),
    authority: config.leaderElect ? leadership.authority : undefined,
    prng,
  });
  const lead: Lead = async (term, revision) => {
    await informers.reached(term, revision);
    await act(term);
  };
  return {
    informers,
    leadership,
    start: () => {
      informers.start(scope);
      scope.run("campaign", async () => {
        // Campaign only with synced caches; otherwise we would hold the Lease without being able to act.
        await informers.synced();
        if (scope.stopped) return;
        if (config.leaderElect) leadership.start(scope, lead);
        else scope.run("lead", () => lead(scope, 0));
      });
      return Promise.resolve();
    },
    stop: async () => {
      await scope.stop();
      client.close();
      electionClient.close();
    },
    notReady: () => informers.unsynced().map((resource) => `${resource} not in sync`),
  };
}

/** False if no informer follows the subject's kind. */
function isDeleted(informers: Informers, { kind, namespace, name, uid }: EventSubject): boolean {
  const ofKind = informers.all().filter(({ type }) => type.kind === kind);
  const key = objectKey(namespace, name);
  return ofKind.length > 0 && ofKind.every((informer) => informer.get(key)?.metadata?.uid !== uid);
}
