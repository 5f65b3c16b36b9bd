// The loop of one CSI volume on this node. It makes one call at a time, as the CSI specification asks, so a driver that hangs
// delays only the pods of that volume. It ends when no pod needs the volume and it is unstaged.
import { AppError, nextBackoffMs } from "@keelson/base";
import type { VolumeStats, VolumeUsage } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { csi } from "@keelson/wire/external";
import { failureText } from "../plugins/plugin-registry.ts";
import { note } from "../pods/pod-events.ts";
import { expandIfPending } from "./expansion.ts";
import { attachPatienceMs, attachPollMaxMs, expansionPollMs, refreshMs, retryMaxMs, retryMinMs } from "./limits.ts";
import { measureVolume, type Use } from "./node-calls.ts";
import type { VolumeRecord } from "./records.ts";
import { canExpand, VolumeMounter, type MounterWorld } from "./volume-mounter.ts";
import { csiError } from "./world.ts";

export type WorkerWorld = MounterWorld & { readonly onPublished: (podUid: string) => void };

/** `volume` is the name in the pod. */
export type PodUse = Use & { readonly volume: string };

/** One pod's side of the volume. */
type Consumer = {
  /** Undefined for a pod that is known only from a record, or that is leaving. */
  use: PodUse | undefined;
  /** Set once the pod has given the volume up: the callers who wait for the next attempt to unpublish it. */
  leaving: ((problem: string | undefined) => void)[] | undefined;
  path: string | undefined;
  stats: VolumeStats | undefined;
  /** Monotonic times of the next steps. */
  publishAtMs: number;
  expandAtMs: number;
  measureAtMs: number;
  pauseMs: number;
  readonly sinceMs: number;
};

const never = Number.POSITIVE_INFINITY;

export class VolumeWorker {
  readonly #world: WorkerWorld;
  readonly #mounter: VolumeMounter;
  readonly #consumers = new Map<string, Consumer>();
  #capacityBytes: number | undefined;
  #wake: (() => void) | undefined;

  constructor(world: WorkerWorld) {
    this.#world = world;
    this.#mounter = new VolumeMounter(world);
  }

  get isInUse(): boolean {
    return this.#mounter.isInUse;
  }

  recover(podUid: string | undefined, record: VolumeRecord): void {
    this.#mounter.recover(podUid, record);
    if (podUid !== undefined) this.#consumer(podUid);
  }

  /** The volume's path for the pod. Undefined until it is published, which `onPublished` announces. */
  async want(use: PodUse): Promise<string | undefined> {
    const uid = use.pod.metadata?.uid ?? "";
    const consumer = this.#consumer(uid);
    if (consumer.use === undefined && consumer.leaving === undefined) {
      // After a kubelet restart, containers need not wait for the driver to register again.
      const path = await this.#mounter.mountedPath(uid);
      Object.assign(consumer, { use, path, publishAtMs: 0 });
      this.#wake?.();
    }
    return consumer.path;
  }

  /** Rejects with AppError if the next attempt to unpublish fails. Attempts go on regardless. */
  async release(podUid: string): Promise<void> {
    const consumer = this.#consumers.get(podUid);
    if (consumer === undefined) return;
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    if (consumer.leaving === undefined)
      Object.assign(consumer, {
        path: undefined,
        publishAtMs: 0,
        expandAtMs: never,
        measureAtMs: never,
        pauseMs: retryMinMs,
      });
    (consumer.leaving ??= []).push(resolve);
    this.#wake?.();
    const forget = this.#world.scope.onStop(() => resolve("the kubelet is stopping"));
    const problem = await promise.finally(forget);
    if (problem !== undefined) throw csiError(problem);
  }

  /** Ends the pauses after failures. */
  retryNow(): void {
    for (const consumer of this.#consumers.values()) if (consumer.pauseMs > retryMinMs) consumer.publishAtMs = 0;
    this.#wake?.();
  }

  usage(): readonly VolumeUsage[] {
    return [...this.#consumers].flatMap(([podUid, { use, stats }]) =>
      use === undefined || stats === undefined ? [] : { ...stats, podUid, name: use.volume, claim: use.source.claim },
    );
  }

  /** `onEnd` is called synchronously with the decision to end, so that no pod is added in between. */
  async run(scope: Scope, onEnd: () => void): Promise<void> {
    const { clock } = this.#world;
    for (let pauseMs = retryMinMs; !scope.stopped;) {
      if (this.#consumers.size === 0) {
        const isUnstaged = await this.#unstage(pauseMs === retryMaxMs);
        if (this.#consumers.size > 0) continue;
        if (isUnstaged) return onEnd();
        await this.#wait(pauseMs, scope);
        pauseMs = nextBackoffMs(pauseMs, retryMinMs, retryMaxMs);
        continue;
      }
      for (const [uid, consumer] of this.#consumers) if (!scope.stopped) await this.#step(uid, consumer);
      const times = [...this.#consumers.values()].flatMap((one) => [one.publishAtMs, one.expandAtMs, one.measureAtMs]);
      if (times.length > 0) await this.#wait(Math.min(...times) - clock.monoMs(), scope);
    }
  }

  #consumer(podUid: string): Consumer {
    const consumer = this.#consumers.get(podUid) ?? {
      use: undefined,
      leaving: undefined,
      path: undefined,
      stats: undefined,
      publishAtMs: never,
      expandAtMs: never,
      measureAtMs: never,
      pauseMs: retryMinMs,
      sinceMs: this.#world.clock.monoMs(),
    };
    this.#consumers.set(podUid, consumer);
    return consumer;
  }

  async #step(uid: string, consumer: Consumer): Promise<void> {
    const { use, path, leaving } = consumer;
    const nowMs = this.#world.clock.monoMs();
    if (leaving !== undefined) {
      if (consumer.publishAtMs <= nowMs) await this.#unpublish(uid, consumer);
    } else if (use !== undefined && consumer.publishAtMs <= nowMs) await this.#publish(uid, consumer, use);
    else if (use !== undefined && path !== undefined) {
      if (consumer.expandAtMs <= nowMs) await this.#expand(consumer, use, path);
      else if (consumer.measureAtMs <= nowMs) await this.#measure(consumer, use, path);
    }
  }

  async #publish(uid: string, consumer: Consumer, use: PodUse): Promise<void> {
    const { clock, onPublished, scope } = this.#world;
    const outcome = await this.#mounter.publish(use).catch(failureText);
    if (consumer.leaving !== undefined || scope.stopped) return;
    if (typeof outcome === "object") {
      const isNew = consumer.path === undefined;
      const publishAtMs = outcome.requiresRepublish ? clock.monoMs() + refreshMs : never;
      Object.assign(consumer, { path: outcome.path, publishAtMs, expandAtMs: 0, measureAtMs: 0, pauseMs: retryMinMs });
      if (isNew) onPublished(uid);
      return;
    }
    const isOverdue = clock.monoMs() - consumer.sinceMs >= attachPatienceMs;
    this.#pause(consumer, outcome === undefined ? attachPollMaxMs : retryMaxMs);
    // A pod that has its volume is not told that the driver is slow to register after a kubelet restart.
    if ((outcome === undefined || consumer.path !== undefined) && !isOverdue) return;
    const why = outcome ?? "the volume is not attached to this node yet";
    note(
      this.#world,
      use,
      "Warning",
      "FailedMount",
      `MountVolume.SetUp failed for volume "${use.source.name}" : ${why}`,
    );
  }

  async #unpublish(uid: string, consumer: Consumer): Promise<void> {
    const problem = await this.#mounter.unpublish(uid).then(() => undefined, failureText);
    if (problem === undefined) this.#consumers.delete(uid);
    else this.#pause(consumer, retryMaxMs);
    for (const resolve of consumer.leaving?.splice(0) ?? []) resolve(problem);
    if (problem === undefined || consumer.use === undefined) return;
    const message = `UnmountVolume.TearDown failed for volume "${consumer.use.source.name}" : ${problem}`;
    note(this.#world, consumer.use, "Warning", "FailedUnMount", message);
  }

  async #unstage(isLogged: boolean): Promise<boolean> {
    const problem = await this.#mounter.unstage().then(() => undefined, failureText);
    if (problem !== undefined && isLogged)
      this.#world.logger.log("warn", "failed to unstage a volume; will retry", { reason: problem });
    return problem === undefined;
  }

  async #expand(consumer: Consumer, use: PodUse, path: string): Promise<void> {
    consumer.expandAtMs = this.#world.clock.monoMs() + expansionPollMs;
    try {
      const call = this.#mounter.callOf(use);
      if (canExpand(call)) this.#capacityBytes = await expandIfPending(call, path, this.#capacityBytes);
    } catch (error) {
      // The API or the driver is away, which says nothing about an expansion.
      if (error instanceof AppError) return;
      const message = `MountVolume.NodeExpandVolume failed for volume "${use.source.name}" : ${failureText(error)}`;
      note(this.#world, use, "Warning", "VolumeResizeFailed", message);
    }
  }

  async #measure(consumer: Consumer, use: PodUse, path: string): Promise<void> {
    consumer.measureAtMs = this.#world.clock.monoMs() + refreshMs;
    try {
      const call = this.#mounter.callOf(use);
      if (call.driver.can.has(csi.NodeRpcType.GET_VOLUME_STATS)) consumer.stats = await measureVolume(call, path);
    } catch (error) {
      consumer.stats = undefined;
      this.#world.logger.log("debug", "failed to measure a volume", { path, reason: failureText(error) });
    }
  }

  #pause(consumer: Consumer, maxMs: number): void {
    consumer.publishAtMs = this.#world.clock.monoMs() + Math.min(consumer.pauseMs, maxMs);
    consumer.pauseMs = nextBackoffMs(consumer.pauseMs, retryMinMs, retryMaxMs);
  }

  async #wait(delayMs: number, scope: Scope): Promise<void> {
    if (delayMs <= 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = Number.isFinite(delayMs) ? this.#world.clock.after(delayMs, resolve) : undefined;
    const forget = scope.onStop(resolve);
    this.#wake = resolve;
    await promise;
    timer?.cancel();
    forget();
  }
}
