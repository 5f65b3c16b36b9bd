// The leader's loop: pop a pod, choose a node, assume the pod there, and bind it in the background. Scheduling cycles
// run one at a time; bindings run concurrently up to a limit. After a failed binding the pod is forgotten by the cache
// and requeued. Pods that need extenders have their cycles one after another beside the loop, so a slow extender delays
// no other pod.
import { resources } from "@keelson/api";
import { AppError, assert, AssertionFailure, messageOf, type Prng } from "@keelson/base";
import type { Clock, Scope, Telemetry } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import type { DecisionLog, Informers } from "@keelson/control";
import {
  type Decision,
  feasibleNodes,
  planVolumes,
  type PodInfo,
  type QueuedPod,
  schedulePod,
  type SchedulingProfile,
  type SchedulingQueue,
  unschedulableMessage,
  usesDevices,
  type VolumePlan,
  withVerdict,
} from "@keelson/scheduling";
import {
  bindByExtender,
  bindPod,
  mayAct,
  nominate,
  recordFailure,
  schedulerNameOf,
  reportUnschedulable,
  type BinderWorld,
  type BindOutcome,
} from "./binder.ts";
import { type ClaimOutcome, releaseClaims, reserveClaims } from "./claim-binder.ts";
import type { ClusterFollower } from "./cluster-follower.ts";
import type { Extender } from "./extender.ts";
import { askAboutNodes } from "./extenders.ts";
import { bindingsInFlightMax, cyclesPerTurnMax, idleWaitMaxMs, reportsInFlightMax, turnMsMax } from "./limits.ts";
import type { SchedulerMetrics } from "./metrics.ts";
import { preempt, type Unschedulable } from "./preemptor.ts";
import { prepareVolumes } from "./volume-binder.ts";

export type SchedulingLoopOptions = {
  readonly binder: BinderWorld;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly informers: Informers;
  readonly follower: ClusterFollower;
  readonly queue: SchedulingQueue;
  readonly profiles: readonly SchedulingProfile[];
  readonly extenders?: readonly Extender[];
  readonly prng: Prng;
  readonly decisions: DecisionLog;
  readonly metrics: SchedulerMetrics;
};

type VolumeWork = {
  readonly scope: Scope;
  readonly volumes: VolumePlan;
  readonly traceparent: string | undefined;
};

const devicePlugin = "DynamicResources";

export class SchedulingLoop {
  readonly #options: SchedulingLoopOptions;
  /** Settles when the last pod that waits for extenders has had its cycle. */
  #extended: Promise<void> = Promise.resolve();
  #bindings = 0;
  #reports = 0;
  #wake: (() => void) | undefined;
  #sleepsUntilMs = 0;

  constructor(options: SchedulingLoopOptions) {
    this.#options = options;
  }

  /** There may be something to do. */
  wake(): void {
    if (this.#wake === undefined) return;
    const nextMs = this.#maySchedule() ? this.#options.queue.nextWakeMs() : undefined;
    if (nextMs !== undefined && nextMs < this.#sleepsUntilMs) this.#wake();
  }

  /** Schedules until the scope stops. */
  async run(scope: Scope): Promise<void> {
    const { queue, clock, follower } = this.#options;
    let turns = 0;
    let sinceMs = clock.monoMs();
    while (!scope.stopped) {
      const queued = this.#maySchedule() ? queue.pop(clock.monoMs()) : undefined;
      if (queued === undefined) {
        await this.#idle(scope);
        turns = 0;
        sinceMs = clock.monoMs();
        continue;
      }
      if (!follower.devices.isLoaded && usesDevices(queued.info, follower.devices)) {
        await follower.devices.load();
        queue.again(queued.info);
      } else if (this.#extendersOf(queued.info).length === 0) this.#tryScheduleOne(queued, scope);
      else scope.run("extenders", () => this.#scheduleExtended(queued, scope));
      if (++turns < cyclesPerTurnMax && clock.monoMs() - sinceMs < turnMsMax) continue;
      await new Promise<void>((resolve) => clock.soon(resolve));
      turns = 0;
      sinceMs = clock.monoMs();
    }
  }

  #maySchedule(): boolean {
    return mayAct(this.#options.binder) && this.#bindings < bindingsInFlightMax && this.#reports < reportsInFlightMax;
  }

  async #idle(scope: Scope): Promise<void> {
    const { queue, clock } = this.#options;
    const nowMs = clock.monoMs();
    const wakeMs = this.#maySchedule() ? queue.nextWakeMs() : undefined;
    const waitMs = wakeMs === undefined ? idleWaitMaxMs : Math.min(idleWaitMaxMs, Math.max(1, wakeMs - nowMs));
    this.#sleepsUntilMs = nowMs + waitMs;
    await new Promise<void>((resolve) => {
      const timer = clock.after(waitMs, finish);
      const forget = scope.onStop(finish);
      this.#wake = finish;
      function finish(): void {
        timer.cancel();
        forget();
        resolve();
      }
    });
    this.#wake = undefined;
  }

  /** An error on one pod must not stop the others from being scheduled. */
  #tryScheduleOne(queued: QueuedPod, scope: Scope, profile = this.#profileOf(queued.info)): void {
    try {
      this.#scheduleOne(queued, scope, profile);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error; // the process state can no longer be trusted
      const { clock, queue, telemetry } = this.#options;
      telemetry.logger.log("error", "scheduling cycle failed", { pod: queued.info.key, cause: error });
      queue.retryLater(queued.info, clock.monoMs());
    }
  }

  #profileOf({ pod }: PodInfo): SchedulingProfile {
    const name = schedulerNameOf(pod);
    const profile = this.#options.profiles.find(({ schedulerName }) => schedulerName === name);
    assert(profile !== undefined, "only pods of a known profile are queued", { name });
    return profile;
  }

  #extendersOf(info: PodInfo): readonly Extender[] {
    return this.#options.extenders?.filter((extender) => extender.isInterestedIn(info)) ?? [];
  }

  /** The same for both halves of a cycle with extenders, so that they sample the same nodes. */
  #prngOf({ info, attempts }: QueuedPod): Prng {
    return this.#options.prng.fork(`${info.uid}/${attempts}`);
  }

  async #scheduleExtended(queued: QueuedPod, scope: Scope): Promise<void> {
    const { binder, clock, follower, queue, telemetry } = this.#options;
    const [previous, own] = [this.#extended, Promise.withResolvers<void>()];
    this.#extended = own.promise;
    const current = (): PodInfo | undefined =>
      scope.stopped || !mayAct(binder) ? undefined : queue.deciding(queued.info);
    let isDecided = false;
    try {
      await previous;
      const pod = current();
      if (pod === undefined) return;
      const profile = this.#profileOf(pod);
      if (this.#hasLostVolumes({ ...queued, info: pod })) {
        isDecided = true;
        return this.#startOver(pod, scope);
      }
      follower.cache.forget(pod);
      const nodes = feasibleNodes({ view: follower.cache, pod, prng: this.#prngOf(queued), profile });
      const verdict = await askAboutNodes({ extenders: this.#extendersOf(pod), pod, logger: telemetry.logger }, nodes);
      const info = current();
      isDecided = info !== undefined;
      if (info !== undefined) this.#tryScheduleOne({ ...queued, info }, scope, withVerdict(profile, verdict));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      recordFailure(binder, queued.info, error.message);
    } finally {
      if (!isDecided) queue.retryLater(queued.info, clock.monoMs());
      own.resolve();
      this.wake();
    }
  }

  #scheduleOne(queued: QueuedPod, scope: Scope, profile: SchedulingProfile): void {
    const { clock, follower, metrics, queue, telemetry } = this.#options;
    const { info } = queued;
    if (this.#hasLostVolumes(queued)) return this.#startOver(info, scope);
    follower.cache.forget(info); // it may still be assumed from waiting for its volumes or devices
    const startedMs = clock.monoMs();
    const parent = follower.traces.get(info.key);
    const span = telemetry.span("schedule pod", { parent, attributes: { pod: info.key, attempts: queued.attempts } });
    const decision = schedulePod({
      view: follower.cache,
      pod: info,
      prng: this.#prngOf(queued),
      profile,
      nominatedNode: info.pod.status?.nominatedNodeName,
    });
    metrics.decided(decision.kind, clock.monoMs() - startedMs);
    this.#remember(queued, decision);
    if (decision.kind === "placed") {
      const volumes = this.#missingVolumes(queued, decision.node);
      follower.cache.assume(info, decision.node);
      span.set("node", decision.node);
      if (volumes === "awaited") {
        span.end();
        return queue.expect(info, clock.monoMs());
      }
      const traceparent = span.traceparent === "" ? parent : span.traceparent;
      this.#bindings++;
      scope.run("bind", () =>
        (volumes === undefined
          ? this.#bind(queued, decision, { scope, traceparent })
          : this.#prepareVolumes(queued, decision.node, { scope, volumes, traceparent })
        ).finally(() => {
          this.#bindings--;
          span.end();
          this.wake();
        }),
      );
      return;
    }
    span.end();
    queue.giveUp(info, decision.plugins, clock.monoMs());
    this.#reports++;
    scope.run("report", () =>
      this.#report(queued, decision).finally(() => {
        this.#reports--;
        this.wake();
      }),
    );
  }

  /** Whether the pod waits on a node, and a write for its volumes was undone. A provisioner does that to refuse the node. */
  #hasLostVolumes(queued: QueuedPod): boolean {
    const { cache } = this.#options.follower;
    const { claims, key, uid } = queued.info;
    if (claims.length === 0 || !cache.isAssumed(key, uid)) return false;
    const volumes = this.#missingVolumes(queued, cache.nodeOf(key) ?? "");
    return typeof volumes === "object" && volumes.reserve.length + volumes.provision.length > 0;
  }

  /** Frees the pod's place, and backs off. With its nomination, the pod would be sent to the same node again. */
  #startOver(info: PodInfo, scope: Scope): void {
    const { clock, follower, queue } = this.#options;
    follower.cache.forget(info);
    scope.run("clear nomination", async () => {
      await this.#nominate(info, "", scope);
      queue.retryLater(info, clock.monoMs());
      queue.onEvent("pod-removed", clock.monoMs());
      this.wake();
    });
  }

  /** The volume writes that the pod needs; "awaited" if it only has to go on waiting; undefined if all are bound. */
  #missingVolumes({ info }: QueuedPod, node: string): VolumePlan | "awaited" | undefined {
    const { cache } = this.#options.follower;
    const state = cache.node(node);
    const plan = info.claims.length === 0 || state === undefined ? undefined : planVolumes(info, state.node, cache);
    if (plan === undefined || typeof plan === "string") return undefined;
    if (plan.reserve.length + plan.provision.length > 0) return plan;
    if (plan.awaited.length === 0) return undefined;
    return info.pod.status?.nominatedNodeName === node ? "awaited" : plan;
  }

  /** The pod stays assumed on the node until its volumes are bound; then it is scheduled again. */
  async #prepareVolumes({ info }: QueuedPod, node: string, { scope, volumes, traceparent }: VolumeWork): Promise<void> {
    const { binder, clock, follower, queue, telemetry } = this.#options;
    for (const { claim, volume } of volumes.reserve) follower.volumes.take(volume, claim);
    const outcome = await prepareVolumes(binder, volumes, node, { traceparent });
    if (outcome.kind === "failed") {
      telemetry.logger.log("warn", "cannot prepare volumes", {
        pod: info.key,
        node,
        traceparent,
        reason: outcome.message,
      });
      for (const { volume } of volumes.reserve) follower.volumes.giveBack(volume);
      follower.cache.forget(info);
      await this.#nominate(info, "", scope);
      queue.retryLater(info, clock.monoMs());
      return;
    }
    const isNominated = await this.#nominate(info, node, scope);
    // Wait until the informers show these writes, or the next cycle would repeat them.
    await untilStopped(scope, follower.volumes.reached(outcome.revisions));
    if (isNominated) queue.again(info);
    else queue.retryLater(info, clock.monoMs());
  }

  /** Sets or clears the pod's nominated node, and waits until the queue has that version. False if the write failed. */
  async #nominate(info: PodInfo, node: string, scope: Scope): Promise<boolean> {
    const { binder, informers } = this.#options;
    if ((info.pod.status?.nominatedNodeName ?? "") === node) return true;
    const revision = await nominate(binder, info, node);
    if (revision !== undefined) await untilStopped(scope, informers.of(resources.pods).reached(revision));
    return revision !== undefined;
  }

  async #bind(
    queued: QueuedPod,
    { node, why }: { readonly node: string; readonly why: string },
    { scope, traceparent }: Omit<VolumeWork, "volumes">,
  ): Promise<void> {
    const { binder, clock, follower, queue, metrics, telemetry } = this.#options;
    const { info } = queued;
    const startedMs = clock.monoMs();
    const parentRevision = Number(info.pod.metadata?.resourceVersion ?? 0);
    const cause = { traceparent, parentRevision: parentRevision > 0 ? parentRevision : undefined, why };
    const extender = this.#extendersOf(info).find(({ options }) => options.bindVerb !== undefined);
    const claims = usesDevices(info, follower.devices) ? await this.#reserveClaims(queued, node, scope) : undefined;
    if (claims?.kind === "waiting") {
      await this.#nominate(info, node, scope);
      return queue.expect(info, clock.monoMs(), claims.waitMs);
    }
    const outcome: BindOutcome =
      claims?.kind === "failed"
        ? claims
        : await (extender === undefined
            ? bindPod(binder, info, node, cause)
            : bindByExtender(binder, info, node, extender));
    metrics.bound(outcome.kind, clock.monoMs() - startedMs, clock.monoMs() - queued.addedMs);
    if (outcome.kind === "bound" && queued.isFlushed === true) metrics.boundAfterFlush();
    if (outcome.kind === "bound") return queue.done(info);
    telemetry.logger.log("warn", "binding failed", { pod: info.key, node, traceparent, reason: outcome.message });
    follower.cache.forget(info);
    if (outcome.kind === "failed") await this.#nominate(info, "", scope);
    if (outcome.kind === "moot") queue.done(info);
    else queue.retryLater(info, clock.monoMs());
    queue.onEvent("pod-removed", clock.monoMs());
  }

  async #reserveClaims(queued: QueuedPod, name: string, scope: Scope): Promise<ClaimOutcome> {
    const { binder, follower, metrics } = this.#options;
    const { info } = queued;
    const node = follower.cache.node(name)?.node;
    const profile = this.#profileOf(info);
    if (node === undefined || !profile.filters.some((one) => one.name === devicePlugin)) return { kind: "ready" };
    const world = { binder, devices: follower.devices, scope, prng: this.#prngOf(queued), profile, metrics };
    const outcome = await reserveClaims(world, info, node);
    if (outcome.kind === "failed") recordFailure(binder, info, outcome.message);
    return outcome;
  }

  async #report(queued: QueuedPod, decision: Unschedulable): Promise<void> {
    const { binder, clock, follower, informers, queue, telemetry } = this.#options;
    const { info } = queued;
    const [profile, extenders, isPending] = [this.#profileOf(info), this.#extendersOf(info), () => queue.has(info.key)];
    const world = { binder, cache: follower.cache, informers, logger: telemetry.logger, profile, extenders, isPending };
    try {
      const { message, nominated } = await preempt({ ...world, pod: info }, decision);
      await reportUnschedulable(binder, info, message, nominated);
      if (nominated === "" && decision.plugins.includes(devicePlugin))
        await releaseClaims({ binder, devices: follower.devices }, info);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "cannot report an unschedulable pod", { pod: info.key, reason: messageOf(error) });
      if (error.code === "scheduler.extender") recordFailure(binder, info, error.message);
      // Possibly no victim was deleted, so no event would requeue the pod.
      queue.onEvent("pod-removed", clock.monoMs());
    }
  }

  #remember(queued: QueuedPod, decision: Decision): void {
    const { clock, decisions, informers, telemetry } = this.#options;
    const why =
      decision.kind === "placed" ? decision.why : unschedulableMessage(decision.nodes, decision.rejections, undefined);
    decisions.add({
      atMs: clock.wallMs(),
      controller: "scheduler",
      key: queued.info.key,
      viewRevision: informers.revision(),
      why,
      actions: decision.kind === "placed" ? 1 : 0,
      outcome: decision.kind === "placed" ? "done" : "refused",
    });
    telemetry.logger.log("debug", "decided", { pod: queued.info.key, attempts: queued.attempts, why });
  }
}
