// Records a cluster into a store: discovers its resources, follows each, and keeps account of what it has not seen.
// It only reads from the cluster.
import type { JsonObject } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { ApiError, discoverResources, type WatchWorld } from "@keelson/control";
import type { EtcdClient } from "@keelson/etcd-client";
import { type ClusterIdentity, type Gap, type ObjectRef, type RecordingStatus, resourceName } from "@keelson/history";
import type { Scope } from "@keelson/ports";
import { Announcements } from "./announcements.ts";
import { requestOfAuditEvent } from "./authors/audit-event.ts";
import { Authors } from "./authors/authors.ts";
import { Catalog } from "./catalog.ts";
import { ChangeQueue } from "./change-queue.ts";
import { requireKnownExclusions, unmatchedExclusions } from "./exclusions.ts";
import { Gaps } from "./gaps.ts";
import { describeCluster, isSameCluster } from "./identity.ts";
import * as limits from "./limits.ts";
import type { Failure } from "./resource-follower.ts";
import { SecretValues } from "./secret-values.ts";
import { Writer } from "./writer.ts";

/** What outlasts a run, beside the store. Changes up to `aliveAtMs` are recorded, apart from the gaps. */
export type SavedRecording = RecordingStatus & { readonly aliveAtMs: number; readonly excluded?: readonly string[] };

export type RecorderWorld = WatchWorld & {
  readonly store: EtcdClient;
  readonly sha256: (text: string) => string;
  /** Throws AppError if the cluster does not answer. */
  readonly readIdentity: () => Promise<ClusterIdentity>;
  readonly save: (recording: SavedRecording) => void;
};

export type RecorderOptions = {
  /** As `readIdentity` has just returned it. */
  readonly cluster: ClusterIdentity;
  readonly earlier: SavedRecording | undefined;
  readonly context: string | undefined;
  readonly namespace: string | undefined;
  /** Where a resource may not be read in all namespaces, it is read in this one. */
  readonly fallbackNamespace: string | undefined;
  readonly recordsSecretValues: boolean;
  /** Resources to leave out. By default those of the earlier run, so that a forgotten flag exposes nothing. */
  readonly excluded?: readonly string[] | undefined;
  /** Is told the excluded names that mean none of the cluster's resources at the start. */
  readonly onUnmatched?: ((names: readonly string[]) => void) | undefined;
  readonly hasAuditLog: boolean;
  /** How long the store keeps history; 0 for ever. */
  readonly retentionMs: number;
};

/** Throws AppError `record.other-cluster`. */
export function requireSameCluster(recorded: ClusterIdentity, found: ClusterIdentity, hasOtherAddress = false): void {
  if (isSameCluster(recorded, found, { hasOtherAddress })) return;
  const message = `the recording is of ${describeCluster(recorded)}, and ${describeCluster(found)} is another cluster`;
  throw new AppError("record.other-cluster", message);
}

/** The status of a recording whose recorder is not running. */
export function stoppedStatus({ aliveAtMs, excluded: _excluded, ...status }: SavedRecording): RecordingStatus {
  const gap: Gap = { fromMs: aliveAtMs, reason: "the recorder is not running", isLossy: true, resources: [] };
  return { ...status, gaps: [...status.gaps, gap] };
}

export class Recorder {
  readonly announcements: Announcements;
  readonly #world: RecorderWorld;
  readonly #options: RecorderOptions;
  readonly #authors = new Authors();
  readonly #gaps: Gaps;
  readonly #queue: ChangeQueue;
  readonly #catalog: Catalog;
  readonly #scope: Scope;
  /** The lists that run, and then those that wait for their turn. */
  readonly #lists: (() => void)[] = [];
  #start: RecordingStatus["start"];
  #heardMs: number;
  #builtInVersion = 0n;
  #verification: { readonly result: Promise<Failure | undefined>; untilMs: number } | undefined;
  #needsDiscovery = false;

  /** The scope's tasks fail with the store's errors, and with AppError `record.other-cluster`. So does this. */
  constructor(world: RecorderWorld, options: RecorderOptions, scope: Scope) {
    const { clock, store } = world;
    const { earlier } = options;
    if (earlier !== undefined) requireSameCluster(earlier.cluster, options.cluster);
    [this.#world, this.#options, this.#scope] = [world, options, scope];
    this.#start = earlier?.start;
    this.#heardMs = clock.wallMs();
    this.#gaps = gapsAfter(earlier);
    this.announcements = new Announcements(this.#authors.requests, clock);
    const writer = new Writer({
      store,
      clock,
      authors: this.#authors,
      secrets: options.recordsSecretValues ? undefined : new SecretValues(world.sha256),
      notBeforeMs: earlier?.aliveAtMs ?? 0,
      onWritten: (ref, request) => {
        if (request !== undefined) this.announcements.written(request);
        this.#needsDiscovery ||= definesResources(ref) && this.#start !== undefined;
      },
    });
    this.#queue = new ChangeQueue(writer, {
      clock,
      holdMs: options.hasAuditLog ? limits.reorderWithAuditMs : limits.reorderMs,
    });
    this.#catalog = new Catalog({
      ...options,
      scope,
      excluded: this.#excluded,
      recorded: earlier?.start === undefined ? [] : earlier.resources,
      onChange: (needsDiscovery) => (this.#needsDiscovery ||= needsDiscovery),
      host: {
        ...world,
        writer,
        queue: this.#queue,
        gaps: this.#gaps,
        verify: () => this.#verify(),
        inTurn: (list) => this.#inTurn(list),
        isComparable: (version, isBuiltIn) => {
          if (isBuiltIn) this.#builtInVersion = version;
          const { lastVersion } = this.#queue;
          const latest = lastVersion > this.#builtInVersion ? lastVersion : this.#builtInVersion;
          return isBuiltIn || Math.abs(Number(version - latest)) <= limits.sameStoreVersionsMax;
        },
        heard: () => this.#heard(),
        lastHeardMs: () => this.#heardMs,
      },
    });
  }

  get #excluded(): readonly string[] {
    return this.#options.excluded ?? this.#options.earlier?.excluded ?? [];
  }

  get status(): RecordingStatus {
    const { cluster, earlier, context, namespace } = this.#options;
    return {
      // With fewer rights than before, less of the identity can be read.
      cluster: { ...cluster, uid: cluster.uid ?? earlier?.cluster.uid },
      context,
      namespace,
      start: this.#start,
      ...this.#catalog.status,
      gaps: this.#gaps.report(this.#catalog.followed),
    };
  }

  /** Resolves once each resource has been listed or has failed, or the scope has stopped. Throws if discovery fails. */
  async start(): Promise<void> {
    const { clock, client, store } = this.#world;
    const { earlier } = this.#options;
    const scope = this.#scope;
    const discovery = await discoverResources(client);
    requireKnownExclusions(this.#options.excluded ?? [], discovery);
    const unmatched = unmatchedExclusions(this.#excluded, discovery);
    if (unmatched.length > 0) this.#options.onUnmatched?.(unmatched);
    this.#save();
    scope.run("write", async (own) => {
      await this.#queue.run(own);
      this.#save();
    });
    const discoveredMs = clock.wallMs();
    await this.#catalog.update(discovery, earlier?.start && earlier.aliveAtMs);
    scope.run("monitor", (own) => this.#monitor(own));
    while (!this.#catalog.hasTriedAll && !scope.stopped) await scope.sleep(limits.retryBaseMs);
    if (scope.stopped) return;
    this.#start ??= { revision: await store.revision(), atMs: clock.wallMs() };
    this.#save();
    scope.run("discover", (own) => this.#discover(own, discoveredMs));
  }

  /** Takes an event of the cluster's audit log. */
  addAuditEvent(event: JsonObject): void {
    const { clock } = this.#world;
    const request = requestOfAuditEvent(event);
    if (request === undefined) return;
    if (request.version !== undefined || Math.abs(request.atMs - clock.wallMs()) <= limits.auditSkewMaxMs)
      this.#authors.requests.add(request, clock.monoMs());
  }

  async #discover(scope: Scope, firstMs: number): Promise<void> {
    const { clock, client, logger } = this.#world;
    for (let [lastMs, triedMs] = [firstMs, firstMs]; !scope.stopped; await scope.sleep(limits.tickMs)) {
      const intervalMs = this.#catalog.seesNewResources ? limits.discoveryMs : limits.blindDiscoveryMs;
      if (!this.#needsDiscovery && Math.abs(clock.wallMs() - triedMs) < intervalMs) continue;
      this.#needsDiscovery = false;
      triedMs = clock.wallMs();
      const discovery = await this.#verify().then(async (failure) =>
        failure === undefined
          ? discoverResources(client).catch((error: unknown) => {
              if (!(error instanceof AppError)) throw error;
              logger.log("debug", "discovery failed", { reason: error.message });
            })
          : undefined,
      );
      if (scope.stopped) return;
      if (discovery === undefined) triedMs -= intervalMs - limits.retryMaxMs;
      else await this.#catalog.update(discovery, lastMs).then(() => (lastMs = triedMs));
    }
  }

  /** A connection can die without a word, and this machine can sleep. */
  async #monitor(scope: Scope): Promise<void> {
    const { clock } = this.#world;
    const { retentionMs } = this.#options;
    for (; !scope.stopped; await scope.sleep(limits.saveMs)) {
      if (retentionMs > 0) this.#gaps.dropBefore(clock.wallMs() - retentionMs);
      this.#save();
      const failure = clock.wallMs() - this.#heardMs > limits.probeAfterMs ? await this.#verify() : undefined;
      if (failure !== undefined && failure.code !== 429) this.#catalog.interrupt("the cluster did not answer");
    }
  }

  #heard(): void {
    const [fromMs, nowMs] = [this.#heardMs, this.#world.clock.wallMs()];
    this.#heardMs = nowMs;
    if (nowMs - fromMs <= limits.silenceMaxMs) return;
    const reason = "nothing was heard from the cluster";
    for (const name of this.#catalog.followed) this.#gaps.open(name, { fromMs, reason });
    this.#catalog.interrupt(reason);
  }

  /** Concurrent callers share one request. Rejects with AppError `record.other-cluster`. */
  #verify(): Promise<Failure | undefined> {
    const { clock, readIdentity } = this.#world;
    if (this.#verification !== undefined && clock.monoMs() < this.#verification.untilMs)
      return this.#verification.result;
    const result = readIdentity()
      .then(
        (found) => {
          requireSameCluster(this.status.cluster, found);
          this.#heard();
          return undefined;
        },
        (error: unknown): Failure => {
          if (!(error instanceof AppError)) throw error;
          return { code: error instanceof ApiError ? error.status : 503, message: messageOf(error) };
        },
      )
      .finally(() => (verification.untilMs = clock.monoMs() + limits.verifiedMs));
    const verification = { result, untilMs: Infinity };
    this.#verification = verification;
    return result;
  }

  async #inTurn<T>(list: () => Promise<T>): Promise<T> {
    const { promise: turn, resolve: begin } = Promise.withResolvers<void>();
    if (this.#lists.push(begin) <= limits.listsMax) begin();
    try {
      await turn;
      return await list();
    } finally {
      this.#lists.splice(this.#lists.indexOf(begin), 1);
      this.#lists[limits.listsMax - 1]?.();
    }
  }

  #save(): void {
    const aliveAtMs = Math.min(this.#heardMs, this.#queue.oldestMs ?? Infinity);
    this.#world.save({ ...this.status, aliveAtMs, excluded: this.#excluded });
  }
}

/** The gaps of an earlier run, and one for the time since. */
function gapsAfter(earlier: SavedRecording | undefined): Gaps {
  if (earlier?.start === undefined) return new Gaps([]);
  const gaps = new Gaps(earlier.gaps.filter(({ untilMs }) => untilMs !== undefined));
  const open = [
    ...earlier.gaps.filter(({ untilMs }) => untilMs === undefined),
    { fromMs: earlier.aliveAtMs, reason: "the recorder was not running", resources: [] },
  ];
  const names = earlier.resources.map(resourceName);
  for (const { fromMs, reason, resources } of open)
    for (const name of resources.length === 0 ? names : resources) gaps.open(name, { fromMs, reason });
  return gaps;
}

function definesResources({ group }: ObjectRef): boolean {
  return group === "apiextensions.k8s.io" || group === "apiregistration.k8s.io";
}
