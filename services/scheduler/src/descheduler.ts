// The descheduler: at each interval it evicts, one at a time, the pods that the scheduler would place better. Evictions
// go through the Eviction API, so PodDisruptionBudgets hold. An owner loses a pod only while all of its pods are ready,
// and the replacement of an evicted pod is not evicted in turn.
import { resources, type Pod } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { Informer, Informers } from "@keelson/control";
import type { Scope, Telemetry } from "@keelson/ports";
import {
  type ClusterCache,
  type DeschedulingStrategy,
  type Move,
  moveCandidates,
  planMove,
  type PodInfo,
  type SchedulingProfile,
} from "@keelson/scheduling";
import { type BinderWorld, mayAct, podEvent } from "./binder.ts";
import {
  evictionsPerPassMax,
  replacementPollMs,
  replacementProtectedMs,
  replacementWaitMs,
  turnMsMax,
} from "./limits.ts";

export type DeschedulerConfig = {
  readonly intervalMs: number;
  readonly strategies: readonly DeschedulingStrategy[];
};

type DeschedulerRules = Pick<DeschedulerConfig, "strategies"> & {
  /** It must not accept the replacement of an evicted pod. Default: any pod that its owner had at its first eviction. */
  readonly mayMove?: (pod: PodInfo) => boolean;
};

export type DeschedulerWorld = BinderWorld & {
  readonly cache: ClusterCache;
  readonly informers: Informers;
  readonly telemetry: Telemetry;
  readonly prng: Prng;
  /** Undefined for pods whose placement cannot be predicted: those of other schedulers, and those of extenders. */
  readonly profileOf: (pod: PodInfo) => SchedulingProfile | undefined;
};

/** An owner that recently lost a pod. */
type Disrupted = {
  /** The UIDs of its pods at the first eviction. Only these may still move. */
  readonly originals: ReadonlySet<string | undefined>;
  /** The last eviction, until the pod has been replaced. */
  awaited: { readonly uid: string; readonly replicas: number; readonly sinceMs: number } | undefined;
  readonly untilMs: number;
};

export class Descheduler {
  readonly #world: DeschedulerWorld;
  readonly #rules: DeschedulerRules;
  readonly #pods: Informer<Pod>;
  readonly #disrupted = new Map<string, Disrupted>();

  constructor(world: DeschedulerWorld, rules: DeschedulerRules) {
    this.#world = world;
    this.#rules = rules;
    this.#pods = world.informers.of(resources.pods);
  }

  async run(scope: Scope, intervalMs: number): Promise<void> {
    for (await scope.sleep(intervalMs); !scope.stopped; await scope.sleep(intervalMs)) await this.pass(scope);
  }

  async pass(scope: Scope): Promise<void> {
    const { clock } = this.#world;
    for (const [owner, { untilMs }] of this.#disrupted) if (untilMs <= clock.monoMs()) this.#disrupted.delete(owner);
    /** Owners, and owners on a node, that are not considered again in this pass. */
    const settled = new Set<string>();
    for (let evictions = 0; evictions < evictionsPerPassMax;) {
      const found = await this.#nextMove(scope, settled);
      if (found === undefined) return;
      const owner = found.pod.ownerUid ?? "";
      if (!(await this.#evict(found.pod, found.move))) {
        settled.add(owner);
        continue;
      }
      evictions++;
      // The next decision needs the replacement's real node.
      const untilMs = clock.monoMs() + replacementWaitMs;
      while (!scope.stopped && !this.#isHealthy(owner) && clock.monoMs() < untilMs)
        await scope.sleep(replacementPollMs);
    }
  }

  async #nextMove(scope: Scope, settled: Set<string>): Promise<{ pod: PodInfo; move: Move } | undefined> {
    const { cache, clock, prng, profileOf } = this.#world;
    const { mayMove = (pod: PodInfo) => this.#isOriginal(pod), strategies } = this.#rules;
    let sinceMs = clock.monoMs();
    for (const siblings of moveCandidates(cache)) {
      const { ownerUid: owner = "", key } = siblings[0] as PodInfo;
      const nodeName = cache.nodeOf(key);
      if (settled.has(owner) || settled.has(`${owner} ${nodeName}`)) continue;
      if (clock.monoMs() - sinceMs >= turnMsMax) {
        // Scheduling shares this thread, and gets at least half of it.
        await scope.sleep(turnMsMax);
        sinceMs = clock.monoMs();
      }
      if (scope.stopped || !mayAct(this.#world)) return undefined;
      const pod = siblings.find(mayMove);
      const profile = pod === undefined ? undefined : profileOf(pod);
      if (pod !== undefined && profile !== undefined) {
        const move = planMove({ view: cache, pod, profile, prng, strategies });
        if (move !== undefined && this.#isHealthy(owner)) return { pod, move };
        if (move !== undefined) settled.add(owner);
      }
      settled.add(`${owner} ${nodeName}`);
    }
    return undefined;
  }

  #isOriginal({ ownerUid = "", uid }: PodInfo): boolean {
    return this.#disrupted.get(ownerUid)?.originals.has(uid) !== false;
  }

  #podsOf(owner: string): readonly Pod[] {
    return this.#pods.by("owner", owner).filter(({ status }) => !/^(Failed|Succeeded)$/.test(status?.phase ?? ""));
  }

  /** Whether all of the owner's pods are ready, and the last one that was evicted has been replaced. */
  #isHealthy(owner: string): boolean {
    const [pods, disrupted] = [this.#podsOf(owner), this.#disrupted.get(owner)];
    if (!pods.every(isReady)) return false;
    if (disrupted?.awaited === undefined) return true;
    const { uid, replicas, sinceMs } = disrupted.awaited;
    // A pod that is still ready long after its eviction got no response was not evicted.
    const isInDoubt = this.#world.clock.monoMs() < sinceMs + replacementWaitMs;
    if (pods.length < replicas || (isInDoubt && pods.some(({ metadata }) => metadata.uid === uid))) return false;
    disrupted.awaited = undefined;
    return true;
  }

  /** False if the pod certainly stays. */
  async #evict(pod: PodInfo, { strategy, why }: Move): Promise<boolean> {
    const { authority, client, clock, events, telemetry } = this.#world;
    const { name, namespace, uid, ownerUid: owner = "" } = pod;
    const siblings = this.#podsOf(owner);
    const deleteOptions = { preconditions: { uid } };
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace }, deleteOptions };
    const options = { authority, isRejectionFinal: true, cause: { why: `descheduler (${strategy}): ${why}` } };
    try {
      const outcome = await client.createSubresource(resources.pods, pod.key, "eviction", eviction, options);
      if (!outcome.ok) {
        telemetry.logger.log("info", "eviction was refused", { pod: pod.key, reason: outcome.status.message });
        // After a server error the pod may be evicted all the same.
        if (outcome.status.code < 500) return false;
      } else events.record(podEvent(pod, "Normal", "Descheduled", `Evicted for ${strategy}: ${why}`), "descheduler");
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "eviction failed", { pod: pod.key, reason: error.message });
      if (error.code !== "api.uncertain") return false;
    }
    this.#disrupted.set(owner, {
      originals: this.#disrupted.get(owner)?.originals ?? new Set(siblings.map(({ metadata }) => metadata.uid)),
      awaited: { uid, replicas: siblings.length, sinceMs: clock.monoMs() },
      untilMs: clock.monoMs() + replacementProtectedMs,
    });
    return true;
  }
}

function isReady({ metadata, status }: Pod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return ready?.status === "True" && typeof metadata.deletionTimestamp !== "string";
}
