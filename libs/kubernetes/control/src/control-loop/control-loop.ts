// The reconcile loop that runs every controller: changes become keys, keys become plans, plans become writes. It is
// independent of any kind. It can be killed at any moment, because plans are recomputed from the informer caches (the
// view) and every write carries preconditions.
import {
  type Action,
  type Change,
  type ControllerSpec,
  type ObjectLike,
  type ObjectKey,
  type Plan,
  type PlanContext,
  type PlanFailure,
  type ResourceType,
} from "@keelson/api";
import { AssertionFailure, type Prng } from "@keelson/base";
import type { Clock, Scope, Span, Telemetry } from "@keelson/ports";
import type { ApiClient, ApiFailure, Authority, RequestCause } from "../client/contract.ts";
import type { EventRecorder } from "../client/event-recorder.ts";
import type { Informers } from "../informer/contract.ts";
import { withLiveReads } from "./live-reads.ts";
import type { Decision } from "./contract.ts";
import type { DecisionLog } from "./decisions.ts";
import {
  type ActionResult,
  type Executor,
  executeStep,
  type Expectation,
  isRace,
  isOutcomeUnknown,
} from "./execute.ts";
import {
  concurrencyDefault,
  conflictBaseMs,
  conflictMaxMs,
  progressBatchMs,
  pausedLeaderPollMs,
  retryBaseMs,
  retryMaxMs,
} from "./limits.ts";
import { PendingNames } from "./pending-names.ts";
import { Pacing } from "./pacing.ts";
import { Expectations } from "./expectations.ts";
import { untilStopped } from "@keelson/process";
import { queueMetrics } from "./queue-metrics.ts";
import { runYielding } from "./run-yielding.ts";
import { WakeTimes } from "./wake-times.ts";
import { type KeyCause, type QueueItem, WorkQueue } from "./work-queue.ts";

export type ControlLoopWorld = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly telemetry: Telemetry;
  readonly client: ApiClient;
  readonly informers: Informers;
  readonly recorder: EventRecorder;
  readonly decisions: DecisionLog;
  /**
   * Checked before every step and sent with every write. It lapses as soon as leadership may have been lost, even if
   * the scope is still running.
   */
  readonly authority?: Authority | undefined;
  readonly observer?: ControlLoopObserver | undefined;
};

/** What the metrics of single controllers need to know. */
export type ControlLoopObserver = {
  /** A key was put off because the view of this resource lacks its last writes. */
  skipped(controller: string, resource: ResourceType): void;
  wrote(controller: string, action: Action, isDone: boolean): void;
};

/** Makes sure the informers that a controller reads exist; call it before the informers start. */
export function declareInformers(informers: Informers, spec: ControllerSpec): void {
  for (const type of resourcesOf(spec)) informers.of(type);
  for (const index of spec.indexes ?? []) informers.of(index.type, { indexes: { [index.name]: index.values } });
}

/** Runs a controller until the scope stops. The informers must be synced. */
export function runController(world: ControlLoopWorld, scope: Scope, spec: ControllerSpec): void {
  new ControlLoop(world, spec).run(scope);
}

function resourcesOf(spec: ControllerSpec): readonly ResourceType[] {
  return [...spec.triggers.map(({ type }) => type), ...(spec.reads ?? [])];
}

/** The result of reconciling a key once. */
type ReconcileResult = {
  readonly outcome: Decision["outcome"];
  readonly detail?: string;
  readonly failure?: PlanFailure;
  readonly retryAfterMs?: number;
  /** The span in which the plan was executed. */
  readonly traceparent?: string;
};

class ControlLoop {
  readonly #world: ControlLoopWorld;
  readonly #spec: ControllerSpec;
  readonly #queue: WorkQueue;
  readonly #wakeTimes: WakeTimes;
  readonly #prng: Prng;
  readonly #executor: Executor;
  readonly #expectations: Expectations;
  readonly #pacing = new Pacing();
  readonly #pendingNames: PendingNames;
  /** Keys whose last plan had a write without a response. */
  readonly #unanswered = new Set<ObjectKey>();
  readonly #failures = new Map<ObjectKey, PlanFailure>();
  readonly #memories = new Map<ObjectKey, unknown>();
  readonly #settling = new Set<ObjectKey>();
  /** Keys that cannot be reconciled until the view reaches the given revision. */
  readonly #awaitingRevision = new Map<ObjectKey, { readonly revision: number; readonly cause: KeyCause }>();
  #isRequestingProgress = false;
  #plans = 0;

  constructor(world: ControlLoopWorld, spec: ControllerSpec) {
    this.#world = world;
    this.#spec = spec;
    this.#prng = world.prng.fork(spec.name);
    this.#queue = new WorkQueue(
      world.clock,
      this.#prng.fork("queue"),
      queueMetrics(world.telemetry.metrics, spec.name),
    );
    this.#wakeTimes = new WakeTimes(world.clock, this.#queue);
    const { client, recorder, authority } = world;
    this.#executor = { client, recorder, component: spec.component, authority };
    this.#expectations = new Expectations(world.informers, world.clock, resourcesOf(spec));
    this.#pendingNames = new PendingNames(world.clock);
  }

  run(scope: Scope): void {
    const { informers, telemetry } = this.#world;
    const depth = telemetry.metrics.gauge("workqueue_depth", "Number of keys waiting in a controller's work queue");
    const labels = { name: this.#spec.name };
    const forget = telemetry.metrics.onCollect(() => depth.set(this.#queue.depth, labels));
    const subscriptions = this.#spec.triggers.map((trigger) =>
      informers.of(trigger.type).onChange((change) => {
        const cause: KeyCause = {
          traceparent: change.traceparent,
          parentRevision: change.revision,
          isStatusUpdate: isStatusUpdate(change),
        };
        for (const key of trigger.keys(change, informers)) this.#enqueue(key, cause);
      }, scope),
    );
    scope.onStop(() => {
      forget();
      depth.set(0, labels);
      for (const unsubscribe of subscriptions) unsubscribe();
      this.#wakeTimes.close();
      this.#queue.close();
    });
    const workers = this.#spec.concurrency ?? concurrencyDefault;
    for (let i = 0; i < workers; i++) scope.run(`${this.#spec.name}-${i}`, () => this.#work(scope));
  }

  #enqueue(key: ObjectKey, cause: KeyCause): void {
    if (!this.#queue.add(key, cause))
      this.#world.telemetry.logger.log("error", "queue is full: key dropped", { controller: this.#spec.name, key });
  }

  async #work(scope: Scope): Promise<void> {
    for (let item = await this.#queue.take(); item !== undefined; item = await this.#queue.take()) {
      try {
        // Pause while the Lease is not renewed: failures during that time must not increase the key's backoff.
        while (!scope.stopped && !this.#mayAct()) await scope.sleep(pausedLeaderPollMs);
        await this.#process(scope, item);
      } catch (error) {
        this.#handlePlanError(item.key, error);
      } finally {
        this.#release(scope, item.key);
      }
    }
  }

  /** Releases the key after its pacing delay. Meanwhile the queue merges its changes and no worker is blocked. */
  #release(scope: Scope, key: ObjectKey): void {
    const pauseMs = this.#pacing.pauseMs(key, this.#world.clock.monoMs());
    if (pauseMs === 0 || scope.stopped) return this.#queue.done(key);
    scope.run("pause", async () => {
      await scope.sleep(pauseMs);
      this.#queue.done(key);
    });
  }

  /** An error on one object must not stop the controller from reconciling the others. */
  #handlePlanError(key: ObjectKey, error: unknown): void {
    if (error instanceof AssertionFailure) throw error; // the process state can no longer be trusted
    this.#world.telemetry.logger.log("error", "reconcile failed", { controller: this.#spec.name, key, cause: error });
    this.#queue.retry(key, { baseMs: retryBaseMs, maxMs: retryMaxMs });
  }

  async #process(scope: Scope, item: QueueItem): Promise<void> {
    const { key } = item;
    if (scope.stopped) return;
    if (!this.#expectations.settled(key)) {
      const lagging = this.#expectations.lagging(key);
      if (lagging !== undefined) this.#world.observer?.skipped(this.#spec.name, lagging);
      this.#requeueWhenSettled(scope, item);
      return;
    }
    const nowMs = this.#world.clock.wallMs();
    const beganMs = this.#world.clock.monoMs();
    const begun = this.#beginPlan(item);
    const first = begun instanceof Promise ? await begun : begun;
    this.#pacing.planned(key, { beganMs, endedMs: this.#world.clock.monoMs() });
    const isIdle = first.why === "" && first.steps.length === 0 && first.status === undefined;
    const viewRevision = isIdle && first.asks === undefined ? 0 : this.#world.informers.revision();
    const plan =
      first.asks === undefined
        ? first
        : await withLiveReads(this.#world.client, first, (answers) =>
            this.#spec.plan(this.#world.informers, key, this.#contextOf(item, answers)),
          );
    const actions = plan.steps.reduce((sum, step) => sum + step.length, plan.status === undefined ? 0 : 1);
    const ending: ReconcileResult = actions === 0 ? { outcome: "done" } : await this.#executePlan(scope, item, plan);
    for (const event of plan.events ?? []) this.#world.recorder.record(event, this.#spec.component);
    this.#conclude(item, plan, ending);
    if (plan.needsRevision !== undefined) this.#planAgainAt(scope, item, plan.needsRevision);
    if (plan.why === "" && actions === 0) return;
    this.#recordDecision(
      {
        atMs: nowMs,
        controller: this.#spec.name,
        key,
        viewRevision,
        why: plan.why,
        actions,
        outcome: ending.outcome,
        detail: ending.detail,
      },
      ending.traceparent,
    );
  }

  /** A promise only if the plan pauses. */
  #beginPlan(item: QueueItem): Plan | Promise<Plan> {
    const { clock, informers } = this.#world;
    const { plan, planYielding } = this.#spec;
    if (planYielding === undefined) return plan(informers, item.key, this.#contextOf(item));
    return runYielding(planYielding(informers, item.key, this.#contextOf(item)), clock);
  }

  #contextOf({ key, attempt }: QueueItem, answers?: PlanContext["answers"]): PlanContext {
    const { clock } = this.#world;
    return {
      nowMs: clock.wallMs(),
      monoMs: clock.monoMs(),
      prng: this.#prng.fork(`${key}#${this.#plans++}`),
      failure: this.#failures.get(key),
      hasLostWrite: this.#unanswered.has(key),
      attempt,
      answers,
      memory: this.#memories.get(key),
    };
  }

  /** Requeues the key, with its original cause, when its expectations may be met. Does not block a worker. */
  #requeueWhenSettled(scope: Scope, { key, cause }: QueueItem): void {
    if (this.#settling.has(key)) return;
    this.#settling.add(key);
    scope.run("settle", async () => {
      await untilStopped(scope, this.#expectations.moved(key));
      this.#settling.delete(key);
      if (!scope.stopped) this.#enqueue(key, cause);
    });
  }

  /** Waiting keys are batched, so that idle watches are asked for progress once for all of them. */
  #planAgainAt(scope: Scope, { key, cause }: QueueItem, revision: number): void {
    this.#awaitingRevision.set(key, { revision, cause });
    if (this.#isRequestingProgress) return;
    this.#isRequestingProgress = true;
    scope.run("ask for news", async () => {
      while (this.#awaitingRevision.size > 0 && !scope.stopped) {
        await scope.sleep(progressBatchMs); // an unserved resource never catches up: avoid a hot loop
        const waiting = [...this.#awaitingRevision];
        this.#awaitingRevision.clear();
        await this.#world.informers.reached(scope, Math.max(...waiting.map(([, needed]) => needed.revision)));
        if (scope.stopped) return;
        for (const [each, needed] of waiting) this.#enqueue(each, needed.cause);
      }
      this.#isRequestingProgress = false;
    });
  }

  async #executePlan(scope: Scope, item: QueueItem, plan: Plan): Promise<ReconcileResult> {
    const span: Span = this.#world.telemetry.span(`reconcile ${this.#spec.name}`, {
      parent: item.cause.traceparent === "" ? undefined : item.cause.traceparent,
      attributes: {
        "keelson.key": item.key,
        "keelson.why": plan.why,
        "keelson.parent_revision": item.cause.parentRevision ?? 0,
      },
    });
    const cause: RequestCause = {
      traceparent: span.traceparent,
      parentRevision: plan.causeRevision ?? item.cause.parentRevision,
      why: plan.why,
    };
    const ending = await this.#runPlan(scope, item.key, { plan, cause });
    span.set("keelson.outcome", ending.outcome);
    span.end(ending.outcome === "failed" ? ending.detail : undefined);
    return { ...ending, traceparent: span.traceparent };
  }

  async #runPlan(
    scope: Scope,
    key: ObjectKey,
    { plan, cause }: { readonly plan: Plan; readonly cause: RequestCause },
  ): Promise<ReconcileResult> {
    let ending: ReconcileResult = { outcome: "done" };
    for (const step of plan.steps) {
      if (scope.stopped || !this.#mayAct()) return { outcome: "failed", detail: "not the leader any more" };
      ending = await this.#runStep(key, step, cause);
      if (ending.outcome !== "done") break;
    }
    if (plan.status !== undefined && !scope.stopped && this.#mayAct()) {
      const written = await this.#runStep(key, [plan.status], cause);
      if (ending.outcome === "done") ending = written;
    }
    return ending;
  }

  #mayAct(): boolean {
    return this.#world.authority?.holds() ?? true;
  }

  async #runStep(key: ObjectKey, planned: readonly Action[], cause: RequestCause): Promise<ReconcileResult> {
    const step = this.#pendingNames.take(key, planned);
    const results = await executeStep(this.#executor, step, cause);
    const expectations: Expectation[] = [];
    let ending: ReconcileResult = { outcome: "done" };
    for (const [i, result] of results.entries()) {
      const action = step[i] as Action;
      this.#world.observer?.wrote(this.#spec.name, action, result.kind === "done");
      if (result.kind !== "lost" && result.expectation !== undefined) expectations.push(result.expectation);
      if (result.kind !== "done") ending = worse(ending, reconcileResultOf(action, result));
      if (isOutcomeUnknown(result)) this.#pendingNames.keep(key, action);
    }
    this.#expectations.expect(key, expectations);
    return ending;
  }

  #conclude({ key, cause }: QueueItem, plan: Plan, ending: ReconcileResult): void {
    if (ending.failure === undefined) this.#failures.delete(key);
    else this.#failures.set(key, ending.failure);
    if (ending.outcome === "failed") this.#unanswered.add(key);
    else this.#unanswered.delete(key);
    if (plan.memory === undefined) this.#memories.delete(key);
    else if (ending.outcome === "done") this.#memories.set(key, plan.memory);
    switch (ending.outcome) {
      case "done":
        this.#queue.forget(key);
        break;
      case "conflict":
        this.#queue.retry(key, { baseMs: conflictBaseMs, maxMs: conflictMaxMs }, cause);
        break;
      default:
        this.#queue.retry(key, { baseMs: retryBaseMs, maxMs: retryMaxMs }, cause);
    }
    if (plan.wakeAtMs === undefined) return this.#wakeTimes.forget(key);
    // What a timer does follows from the change that set it, unless another change comes first. It starts a new trace.
    const timerCause = { parentRevision: cause.parentRevision, isStatusUpdate: true };
    this.#wakeTimes.set(key, plan.wakeAtMs, timerCause);
  }

  #recordDecision(decision: Decision, traceparent: string | undefined): void {
    const { telemetry, decisions } = this.#world;
    decisions.add(decision);
    const labels = { controller: decision.controller, outcome: decision.outcome };
    telemetry.metrics
      .counter("keelson_controller_plans_total", "Number of reconciles that produced actions or something to report")
      .add(1, labels);
    const level = decision.outcome === "refused" || decision.outcome === "failed" ? "warn" : "debug";
    telemetry.logger.log(level, decision.why, { ...decision, why: undefined, traceparent });
  }
}

function isStatusUpdate({ kind, object, previous }: Change<ObjectLike>): boolean {
  if (kind !== "updated") return false;
  const [before, after] = [previous.metadata, object.metadata];
  return before?.generation === after?.generation && before?.deletionTimestamp === after?.deletionTimestamp;
}

function reconcileResultOf(action: Action, result: Exclude<ActionResult, { kind: "done" }>): ReconcileResult {
  if (result.kind === "lost") return { outcome: "failed", detail: result.error.message };
  if (isRace(result.failure)) return { outcome: "conflict", detail: result.failure.message };
  // The object was deleted after the view was read; the informer is about to see that.
  if (result.failure.code === 404 && action.verb !== "create")
    return { outcome: "conflict", detail: result.failure.message };
  return { outcome: "refused", detail: result.failure.message, failure: failureOf(action, result.failure) };
}

function failureOf(action: Action, { code, reason, message }: ApiFailure): PlanFailure {
  return { action, code, reason, message };
}

const severity: Readonly<Record<Decision["outcome"], number>> = { done: 0, conflict: 1, failed: 2, refused: 3 };

function worse(a: ReconcileResult, b: ReconcileResult): ReconcileResult {
  return severity[b.outcome] > severity[a.outcome] ? b : a;
}
