// What all runs have in common: the operator, the scenario's steps, and waiting while the cluster is followed.
import { setTimeout as sleep } from "node:timers/promises";
import { textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import { isLease } from "@keelson/history";
import type { RequestInfo } from "@keelson/rest";
import { conflictAnnotation } from "../compare/fields.ts";
import { type Entries, type Snapshot, snapshotOf } from "../compare/snapshot.ts";
import type { Fault } from "../faults/fault.ts";
import {
  relistMsMax,
  restlessFactor,
  restlessMsMax,
  slowTickAfterMs,
  slowTickMs,
  starvedMsMax,
  tickMs,
} from "../limits.ts";
import { Injector } from "../proxy/injector.ts";
import { type FaultProxy, operatorUser } from "../proxy/proxy.ts";
import type { Step } from "../scenario/scenario.ts";
import type { Progress, StepTaker } from "../scenario/steps.ts";
import { ActivityMeter } from "./activity.ts";
import type { Change, Mirror } from "./mirror.ts";
import { Operator } from "./operator.ts";
import { Pace } from "./pace.ts";
import type { Program } from "./programs.ts";
import { AnnouncedRetries } from "./retries.ts";

export type RunWorld = {
  readonly api: ApiTransport;
  readonly mirror: Mirror;
  readonly proxy: FaultProxy;
  readonly steps: StepTaker;
  /** Undefined during the setup. */
  readonly startOperator: (() => Program) | undefined;
  readonly clusterPid: number;
  /** Of the scenario's command, while one is running. */
  readonly commandPid: () => number | undefined;
  readonly signal: AbortSignal;
};

export type TakeOptions = {
  /** The quiet after which a step that is still waiting has failed. */
  readonly patienceMs: number;
  /** As for `stuckFor`. */
  readonly awaitsRetries?: boolean | undefined;
  /** Called while the step waits. */
  readonly onWait?: () => void;
};

export class Run {
  readonly pace = new Pace();
  readonly injector: Injector;
  readonly operator: Operator | undefined;
  /** By step. */
  readonly changes: Change[][] = [[]];
  /** Whether the operator has started or listed since this was last reset. */
  isRecovering = false;
  readonly #world: RunWorld;
  readonly #setup: Entries;
  readonly #seenUids: Set<string>;
  #snapshot: Snapshot | undefined;
  readonly #activity: ActivityMeter;
  readonly #retries = new AnnouncedRetries();
  #caughtUpAtMs = 0;
  #relistSinceMs = 0;

  constructor(world: RunWorld, faults: readonly Fault[]) {
    const { startOperator, proxy, mirror } = world;
    this.#world = world;
    this.#activity = new ActivityMeter(world.clusterPid);
    this.#setup = new Map(mirror.entries);
    this.#seenUids = new Set([...mirror.entries.values()].map(({ uid }) => uid));
    this.injector = new Injector(faults, {
      kill: async () => this.operator?.kill(),
      touch: (info) => this.#touch(info),
      onDisturbance: () => this.pace.disturb(),
    });
    this.operator =
      startOperator &&
      new Operator({
        start: () => {
          this.injector.hasConnected = false;
          this.pace.disturb();
          return startOperator();
        },
        hasConnected: () => this.injector.hasConnected,
        beforeRestart: () => proxy.drain().then(() => this.#releaseLeases()),
      });
    proxy.injector = this.injector;
  }

  get revision(): number {
    return this.#world.mirror.revision;
  }

  /** The same object until the cluster changes. */
  get snapshot(): Snapshot {
    return (this.#snapshot ??= snapshotOf(this.#world.mirror.entries, {
      setup: this.#setup,
      seenUids: this.#seenUids,
    }));
  }

  /** Resolves when the step is done, has failed, or is still waiting after all patience. */
  async take(step: Step, { patienceMs, awaitsRetries, onWait }: TakeOptions): Promise<Progress> {
    this.changes.push([]);
    this.injector.beginStep(this.changes.length - 1);
    this.pace.disturb();
    const attempt = this.#world.steps.begin(step);
    const isOver = this.stuckFor(patienceMs, { awaitsRetries });
    let progress: Progress = await attempt();
    const hasEnded = async (): Promise<boolean> => {
      progress = await attempt();
      if (progress.state === "waiting") onWait?.();
      return progress.state !== "waiting" || isOver();
    };
    if (progress.state === "waiting") await this.until(hasEnded);
    this.pace.disturb();
    return progress;
  }

  /** A condition for `until`, to be asked in each tick. It also ends the wait for an operator that never rests. */
  quietFor(quietMs: number): () => boolean {
    const { pace, operator, injector } = this;
    const limitMs = 2 * quietMs + Math.min(restlessFactor * quietMs, restlessMsMax);
    let sinceMs = pace.elapsedMs;
    return () => {
      // A start and a relist have their own limits. A series of crashes has none.
      const isStarting = operator?.isUp === false && operator.exits.length === 0;
      if (isStarting || injector.watches.isAwaitingRelist) sinceMs = pace.elapsedMs;
      return pace.quietMs >= quietMs || pace.elapsedMs - sinceMs >= limitMs;
    };
  }

  /** Like `quietFor`. With `awaitsRetries`, a patience that ends before an announced retry begins again after it. */
  stuckFor(patienceMs: number, { awaitsRetries }: Pick<TakeOptions, "awaitsRetries">): () => boolean {
    let isQuiet = this.quietFor(patienceMs);
    if (awaitsRetries !== true) return isQuiet;
    const sinceMs = Date.now();
    let wasProlonged = false;
    return () => {
      const hasEnded = isQuiet();
      if (this.#retries.isPending(sinceMs, Date.now())) {
        wasProlonged ||= hasEnded;
        return false;
      }
      if (!wasProlonged) return hasEnded;
      wasProlonged = false;
      this.pace.disturb();
      isQuiet = this.quietFor(patienceMs);
      return false;
    };
  }

  /** Throws AppError `chaos.starved` if the processes get so little CPU that no time passes for them. */
  async until(isReached: () => boolean | Promise<boolean>): Promise<void> {
    const [wallMs, elapsedMs] = [performance.now(), this.pace.elapsedMs];
    do {
      if (performance.now() - wallMs > starvedMsMax + restlessFactor * (this.pace.elapsedMs - elapsedMs))
        throw new AppError(
          "chaos.starved",
          "the operator or the cluster gets too little CPU for a verdict; use fewer --workers",
        );
      await this.#tick();
    } while (!(await isReached()));
  }

  async end(): Promise<void> {
    const { proxy } = this.#world;
    this.#activity.close();
    await this.operator?.kill();
    proxy.injector = undefined;
    await proxy.drain();
  }

  async #tick(): Promise<void> {
    const { proxy, commandPid, signal } = this.#world;
    const { pace, injector, operator } = this;
    signal.throwIfAborted();
    await operator?.supervise(pace.elapsedMs);
    const lengthMs = pace.quietMs < slowTickAfterMs ? tickMs : slowTickMs;
    await sleep(lengthMs, undefined, { signal });
    const { isRunnable, cpuMs } = this.#activity.sample(
      [operator?.pid, commandPid()].filter((pid) => pid !== undefined),
    );
    if (!injector.watches.isAwaitingRelist) this.#relistSinceMs = pace.elapsedMs;
    else if (pace.elapsedMs - this.#relistSinceMs > relistMsMax) injector.watches.stopAwaiting();
    const isAwaited = this.#isAwaited();
    this.isRecovering ||= isAwaited;
    const isBusy = isRunnable || proxy.isBusy;
    pace.tick({ lengthMs, isBusy, isAwaited, cpuMs });
    // Quiet must not grow past a change. Otherwise there is no hurry.
    if (!(isBusy || isAwaited) || pace.elapsedMs - this.#caughtUpAtMs >= slowTickMs) await this.#catchUp();
  }

  #isAwaited(): boolean {
    return this.operator?.isUp === false || this.injector.watches.isAwaitingRelist;
  }

  async #catchUp(): Promise<void> {
    this.#caughtUpAtMs = this.pace.elapsedMs;
    for (const change of await this.#world.mirror.catchUp()) {
      this.changes.at(-1)?.push(change);
      if (change.object !== undefined) this.#seenUids.add(textAt(change.object, "metadata", "uid"));
      if (change.object !== undefined && change.cause.actor === operatorUser)
        this.#retries.note(change.object, Date.now());
      this.#snapshot = undefined;
      if (change.fields?.length !== 0) this.pace.change();
    }
  }

  /** The next process would get them when they expire. This saves the wait. */
  async #releaseLeases(): Promise<void> {
    await this.#catchUp();
    const leases = this.changes.flat().filter(({ ref, cause }) => isLease(ref) && cause.actor === operatorUser);
    for (const { namespace, name } of leases.map(({ ref }) => ref)) {
      const path = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}`;
      await this.#world.api.send("PATCH", path, { spec: { holderIdentity: "", leaseDurationSeconds: 1 } });
    }
  }

  /** Adds an annotation and removes it again. */
  async #touch({ path, subresource }: RequestInfo): Promise<boolean> {
    const object = encodeURI(subresource === "" ? path : path.slice(0, path.lastIndexOf("/")));
    const annotate = (value: string | null) =>
      this.#world.api.send("PATCH", object, { metadata: { annotations: { [conflictAnnotation]: value } } });
    const { code } = await annotate("true");
    if (code < 300) await annotate(null);
    return code < 300;
  }
}
