// One pod's worker loop: read the runtime's state, plan, report status, act. It is level-triggered, so spurious
// wake-ups are harmless. It ends when the pod is gone from both the API and the runtime.
import { isTerminating, jsonEqual, objectKey, type Pod, type PodStatus, resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import {
  activeContainers,
  adoptedProbes,
  type Allocation,
  currentSandbox,
  graceSeconds,
  isStatic,
  isTerminalPhase,
  markedFailed,
  newMemory,
  type NodeFeatures,
  pendingResize,
  type PendingResize,
  planPod,
  planRemoval,
  type PodAction,
  podLogDirectory,
  type PodMemory,
  type PodPlan,
  podStatus,
  reportedAllocation,
  resizeRetryMs,
  sandboxStarted,
  settled,
  specUpdated,
  timesObserved,
  type Verdict,
  waitsChangeMs,
  wantedAllocation,
  withAllocation,
} from "@keelson/pods";
import { describeFailure } from "../cri/rpc-errors.ts";
import type { RuntimeCache } from "../cri/runtime-cache.ts";
import { apiRetryMaxMs, mirrorWaitMs } from "../limits.ts";
import { executeAction } from "./pod-executor.ts";
import { note } from "./pod-events.ts";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { ProbeRunner } from "./probe-runner.ts";
import { limitPod, resizePod } from "./steps/resize-container.ts";
import { nodeVerdict } from "./steps/run-sandbox.ts";
import { StatusEvents } from "./status-events.ts";
import { ownConditions, StatusWriter } from "./status-writer.ts";

export type WorkerWorld = {
  readonly executor: ExecutorWorld;
  readonly cache: RuntimeCache;
  readonly runtimeName: string;
  readonly hostIps: readonly string[];
  /** Admits a new pod, or returns the reason for rejecting it. */
  readonly admit: (pod: Pod) => Promise<Verdict | undefined>;
  /** All other pods of the node. */
  readonly otherPods: () => readonly Pod[];
  /** The object of the API that the pod's status belongs to. */
  readonly apiPodOf: (pod: Pod) => Pod | undefined;
  /** Called when the pod's status may have changed. */
  readonly onStatus?: () => void;
};

export class PodWorker implements ExecutorHost {
  readonly uid: string;
  /** Trace context of the change being acted on: the pod's binding, and later its deletion. */
  traceparent: string | undefined;
  /** Nothing of the pod runs any more, and nothing will. */
  hasStopped = false;
  /** The pod has ended, and its cgroup and volumes are gone. */
  isCleanedUp = false;
  readonly #world: WorkerWorld;
  #writer: StatusWriter;
  /** Uid of the object that the writer reports to. */
  #apiUid: string | undefined;
  readonly #probes: ProbeRunner;
  readonly #events: StatusEvents;
  #pod: Pod | undefined;
  #lastPod: Pod | undefined;
  #memory: PodMemory;
  #woken = true;
  #wake: (() => void) | undefined;
  /** Until when the probes wait for earlier results; undefined once they run. */
  #adoptByMs: number | undefined;
  #allocation: Allocation;
  #pendingResize: PendingResize | undefined;
  #features: NodeFeatures | undefined;
  /** The status that was last computed. */
  #status: PodStatus | undefined;
  #deleted = false;
  readonly #seenMs: number;

  constructor(world: WorkerWorld, uid: string, pod: Pod | undefined, traceparent: string | undefined) {
    this.#world = world;
    this.uid = uid;
    this.#pod = pod;
    this.#lastPod = pod;
    this.traceparent = traceparent;
    this.#seenMs = world.executor.clock.monoMs();
    const { clock, restartDelayMaxMs } = world.executor;
    this.#memory = { ...newMemory(this.#seenMs, clock.wallMs()), restartDelayMaxMs };
    this.#probes = new ProbeRunner(world.executor, this);
    this.#events = new StatusEvents(world.executor, this);
    this.#allocation = pod === undefined ? new Map() : reportedAllocation(pod);
    this.#writer = this.#createWriter();
  }

  #createWriter(): StatusWriter {
    const { client, scope, prng, telemetry } = this.#world.executor;
    return new StatusWriter({ client, scope, prng, logger: telemetry.logger });
  }

  /** Takes the pod's current API state; undefined if no pod has this UID. */
  update(pod: Pod | undefined, traceparent?: string): void {
    // The worker's own status writes also arrive here, and must not replace the trace context.
    if (traceparent !== undefined && hasDesiredStateChanged(this.#pod, pod)) this.traceparent = traceparent;
    this.#pod = pod;
    if (pod === undefined) this.#writer.gone();
    else {
      this.#memory = specUpdated(this.#memory, this.#lastPod ?? pod, pod);
      this.#lastPod = pod;
      this.#world.executor.volumes.changed(this.pod);
    }
    this.wake();
  }

  /** Cancels the setup backoff and retries now. */
  startAgain(): void {
    this.setMemory(sandboxStarted(this.#memory));
    this.wake();
  }

  evict(verdict: Verdict): void {
    if (this.#memory.verdict !== undefined) return;
    if (verdict.isUntilRestart !== true)
      note(this.#world.executor, this, "Warning", verdict.reason, verdict.told ?? verdict.message);
    this.setMemory(markedFailed(this.#memory, verdict));
    this.wake();
  }

  wake = (): void => {
    this.#woken = true;
    this.#wake?.();
  };

  get pod(): Pod {
    if (this.#lastPod !== undefined) return withAllocation(this.#lastPod, this.#allocation);
    const { namespace, name } = this.#world.cache.get(this.uid);
    return { metadata: { uid: this.uid, namespace, name } };
  }

  /** The pod with its newest status, which the API may not have yet. */
  get localPod(): Pod {
    const { pod } = this;
    return { ...pod, status: { ...pod.status, ...this.#status } };
  }

  runtimePod = () => this.#world.cache.get(this.uid);
  memory = (): PodMemory => this.#memory;
  setMemory = (memory: PodMemory): void => {
    this.#memory = memory;
    this.#woken = true;
  };

  refresh = (): void => {
    const { scope } = this.#world.executor;
    if (!scope.stopped) scope.run("refresh", () => this.#refreshRuntime().then(() => this.wake()));
  };

  /** Runs until there is nothing left of the pod. */
  async run(scope: Scope): Promise<void> {
    // Only this kubelet creates sandboxes, so a new pod needs no refresh from the runtime.
    const { containers, sandboxes } = this.runtimePod();
    if (containers.length + sandboxes.length > 0) await this.#refreshRuntime();
    else if (this.#pod !== undefined) {
      const rejection = await this.#admit(this.#pod);
      if (rejection !== undefined) this.evict(rejection);
    }
    if (this.#pod !== undefined && this.runtimePod().sandboxes.some(({ ready }) => ready))
      this.#world.executor.volumes.adopt(this.pod);
    this.#adoptByMs = this.#nowMs() + (activeContainers(this.runtimePod()).length > 0 ? mirrorWaitMs : 0);
    while (!scope.stopped) {
      this.#features ??= await this.#world.executor.features().catch(() => undefined);
      this.#woken = false;
      const runtime = this.runtimePod();
      const seen = { pod: this.pod, runtime, nowMs: this.#nowMs(), wallMs: this.#world.executor.clock.wallMs() };
      this.#memory = timesObserved(settled(this.#memory, runtime), seen);
      const isAdopted = this.#adopt();
      // No action follows the resize of a container that is not running. An earlier kubelet may have had other settings.
      const isResized = this.#allocate() && currentSandbox(runtime) !== undefined;
      if (isResized || (isAdopted && this.#pod !== undefined && activeContainers(runtime).length > 0)) {
        await (isResized ? resizePod : limitPod)(this.#world.executor, this);
        continue;
      }
      const plan = this.#plan();
      if (plan === undefined) {
        await this.#cleanUp("release");
        return await this.#removeLogs();
      }
      this.hasStopped = plan.finished;
      if (this.#pod !== undefined) {
        if (this.#adoptByMs === undefined) this.#probes.follow(scope);
        this.#report(this.#pod);
      }
      if (plan.actions.length > 0) {
        const { metrics, volumes, work } = this.#world.executor;
        const execute = (): Promise<void> => this.#execute(plan.actions, scope);
        // The pods of a file server that hangs would otherwise take every permit, and stop all other pods.
        const executed = volumes.usesFileServer(this.uid) ? execute() : work.withPermit(execute);
        await metrics.time(metrics.podWorker, executed, {
          operation_type: runtime.sandboxes.length > 0 ? "sync" : "create",
        });
        await this.#refreshRuntime();
        continue;
      }
      if (plan.finished && this.#pod !== undefined) {
        if (isTerminating(this.#pod)) await this.#finish(this.#pod, scope);
        else if (isTerminalPhase(this.#pod.status?.phase)) await this.#cleanUp("retire");
      }
      await this.#wait(plan.wakeAtMs, scope);
    }
  }

  async #admit(pod: Pod): Promise<Verdict | undefined> {
    const rejection = await this.#world.admit(pod);
    if (rejection !== undefined || isTerminating(pod) || isTerminalPhase(pod.status?.phase)) return rejection;
    // If the runtime is down, this is checked again before the sandbox starts.
    const verdict = await nodeVerdict(this.#world.executor, pod).catch(() => undefined);
    if (verdict === undefined) this.#world.executor.metrics.pods.admitted(pod);
    return verdict;
  }

  /**
   * Takes over an earlier kubelet's probe results, and returns true when it does. A static pod has them in its mirror pod,
   * which is known only later.
   */
  #adopt(): boolean {
    if (this.#adoptByMs === undefined) return false;
    const reported = this.#world.apiPodOf(this.pod);
    if (reported === undefined && this.#nowMs() < this.#adoptByMs) return false;
    this.#memory = adoptedProbes(this.#memory, reported ?? this.pod, this.runtimePod());
    this.#adoptByMs = undefined;
    return true;
  }

  /** Undefined: the worker is done. */
  #plan(): PodPlan | undefined {
    const runtime = this.runtimePod();
    if (this.#pod === undefined) {
      const plan = planRemoval(runtime, this.#memory, this.#lastPod === undefined ? 0 : graceSeconds(this.#lastPod));
      return plan.finished ? undefined : plan;
    }
    return planPod({ pod: this.#current(this.pod), runtime, memory: this.#memory, nowMs: this.#nowMs() });
  }

  /**
   * Grants the resources of the spec if the node has room for them, and returns true if that is a resize. A pod that has not
   * run was checked by admission.
   */
  #allocate(): boolean {
    const pod = this.#pod;
    if (pod === undefined) return false;
    const { allocatable, cpus, metrics, volumes } = this.#world.executor;
    const granted = withAllocation(pod, this.#allocation);
    const isResized = granted !== pod;
    this.#pendingResize = isResized
      ? (cpus?.resizeVerdict(granted, pod) ?? pendingResize(pod, this.#world.otherPods(), allocatable()))
      : undefined;
    if (this.hasStopped) metrics.pods.resizeSettled(this.uid, "terminated");
    else if (this.#pendingResize !== undefined) metrics.pods.resizePending(pod, this.#pendingResize.reason);
    else metrics.pods.resizeSettled(this.uid, isResized ? "accepted" : "reverted");
    if (this.#pendingResize !== undefined) return false;
    this.#allocation = wantedAllocation(pod);
    if (isResized) volumes.changed(pod);
    return isResized;
  }

  #report(pod: Pod): void {
    const { verdict } = this.#memory;
    if (verdict?.isShutdown === true && isStatic(pod)) return;
    if (verdict?.isUntilRestart === true && !isTerminating(pod)) return;
    const { runtimeName, hostIps } = this.#world;
    const current = this.#current(this.pod);
    const status = podStatus({
      pod: current,
      runtime: this.runtimePod(),
      memory: this.#memory,
      nowMs: this.#nowMs(),
      wallMs: this.#world.executor.clock.wallMs(),
      runtimeName,
      hostIps,
      pendingResize: this.#pendingResize,
      features: this.#features,
    });
    this.#events.record(status, current.status);
    this.#world.executor.metrics.pods.statusChanged(status, this.#status ?? current.status);
    this.#status = status;
    this.#world.onStatus?.();
    if (status.phase === "Running" && current.status?.phase === "Pending")
      this.#world.executor.metrics.podStart.record((this.#nowMs() - this.#seenMs) / 1000);
    const shown = this.#world.apiPodOf(pod);
    if (shown === undefined) return; // no mirror pod to report to yet
    const { uid } = shown.metadata ?? {};
    if (this.#apiUid !== undefined && this.#apiUid !== uid) this.#writer = this.#createWriter();
    this.#apiUid = uid;
    this.#writer.report(shown, status, this.traceparent);
  }

  /** The pod with the last reported status, which the informer may not have seen yet. */
  #current(pod: Pod): Pod {
    const reported = this.#writer.reported;
    if (reported === undefined) return pod;
    // Other writers' conditions, such as readiness gates, always come from the API.
    const own = (reported.conditions ?? []).filter(({ type }) => ownConditions.has(type));
    const foreign = (pod.status?.conditions ?? []).filter(
      ({ type }) => !own.some((condition) => condition.type === type),
    );
    return { ...pod, status: { ...pod.status, ...reported, conditions: [...own, ...foreign] } };
  }

  async #execute(actions: readonly PodAction[], scope: Scope): Promise<void> {
    for (const action of actions) {
      if (scope.stopped) return;
      try {
        await executeAction(this.#world.executor, this, action);
      } catch (error) {
        if (scope.stopped) return;
        const { logger } = this.#world.executor.telemetry;
        logger.log("warn", "a pod action failed", {
          pod: objectKey(this.pod.metadata?.namespace, this.pod.metadata?.name ?? ""),
          step: action.kind,
          reason: describeFailure(error),
        });
        await scope.sleep(1_000);
        return;
      }
    }
  }

  /** Deletes the pod object, once everything has stopped and the final status is written. */
  async #finish(pod: Pod, scope: Scope): Promise<void> {
    await this.#writer.flushed();
    // Release volumes first, so that the pod's claims are free once its object is gone.
    if (scope.stopped || this.#deleted || !(await this.#cleanUp("release"))) return;
    const { client, telemetry } = this.#world.executor;
    const key = objectKey(pod.metadata?.namespace, pod.metadata?.name ?? "");
    try {
      const outcome = await client.delete(resources.pods, key, { uid: this.uid, gracePeriodSeconds: 0 });
      if (outcome.ok || outcome.status.code === 404 || outcome.status.code === 409) this.#deleted = true;
      else telemetry.logger.log("warn", "pod deletion was rejected", { pod: key, reason: outcome.status.message });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "failed to delete pod", { pod: key, reason: error.message });
    }
  }

  /** Cleans up cgroups and volumes. Returns false if something is still in use; it is retried. */
  async #cleanUp(how: "release" | "retire"): Promise<boolean> {
    const { cgroups, telemetry, volumes } = this.#world.executor;
    await cgroups.remove(this.uid);
    try {
      await volumes[how](this.uid);
      this.isCleanedUp = true;
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "failed to clean up a pod's volumes; will retry", {
        uid: this.uid,
        reason: error.message,
      });
      return false;
    }
  }

  async #removeLogs(): Promise<void> {
    const { disk, sandboxes, telemetry } = this.#world.executor;
    const { logRoot } = sandboxes;
    const { metadata } = this.pod;
    if (logRoot === "") return;
    const directory = podLogDirectory(logRoot, {
      namespace: metadata?.namespace ?? "",
      name: metadata?.name ?? "",
      uid: this.uid,
    });
    await disk
      .remove(directory)
      .catch((error: unknown) =>
        telemetry.logger.log("warn", "failed to remove a deleted pod's logs", { directory, reason: messageOf(error) }),
      );
  }

  async #refreshRuntime(): Promise<void> {
    const { cache, executor } = this.#world;
    try {
      await cache.refresh(this.uid);
    } catch (error) {
      if (executor.scope.stopped) return;
      executor.telemetry.logger.log("warn", "failed to get a pod's state from the runtime", {
        uid: this.uid,
        reason: describeFailure(error),
      });
      await executor.scope.sleep(1_000);
    }
  }

  #wait(wakeAtMs: number | undefined, scope: Scope): Promise<void> {
    if (this.#woken || scope.stopped) return Promise.resolve();
    const { clock } = this.#world.executor;
    const unfinished = this.#pod !== undefined && isTerminating(this.#pod) && !this.#deleted;
    const dueMs = Math.min(
      wakeAtMs ?? Number.POSITIVE_INFINITY,
      this.#adoptByMs ?? Number.POSITIVE_INFINITY,
      waitsChangeMs(this.#memory, this.#nowMs()),
      this.#pendingResize?.reason === "Deferred" ? this.#nowMs() + resizeRetryMs : Number.POSITIVE_INFINITY,
      unfinished ? this.#nowMs() + apiRetryMaxMs : Number.POSITIVE_INFINITY,
    );
    return new Promise((resolve) => {
      const timer = Number.isFinite(dueMs) ? clock.after(Math.max(1, dueMs - this.#nowMs()), finish) : undefined;
      const forget = scope.onStop(finish);
      this.#wake = finish;
      const done = (): void => {
        this.#wake = undefined;
        resolve();
      };
      function finish(): void {
        timer?.cancel();
        forget();
        done();
      }
    });
  }

  #nowMs(): number {
    return this.#world.executor.clock.monoMs();
  }
}

/** Whether the pod's desired state has changed. */
function hasDesiredStateChanged(before: Pod | undefined, after: Pod | undefined): boolean {
  return (
    before?.metadata?.deletionTimestamp !== after?.metadata?.deletionTimestamp || !jsonEqual(before?.spec, after?.spec)
  );
}
