// The loop around the pure follower, shared by full followers and resource feeds: subscriptions, repair streams,
// timers and the order in which effects are carried out. Effects run one after another in the order they were
// decided, also when one of them calls back synchronously.
import { createPrng, messageOf, toHex } from "@keelson/base";
import { undelivered } from "@keelson/etcd-client";
import type { FollowerEffect } from "@keelson/eventlog";
import {
  beaconSubject,
  captureWildcard,
  eventLogLimits,
  EventFollower,
  liveSubjectsOf,
  liveWildcard,
  streamName,
} from "@keelson/eventlog";
import type { BusMessage, BusSubscription, Clock, Entropy, EventBus, Scope, Telemetry, Timer } from "@keelson/ports";
import type { FollowerStatus, RepairSink, RepairSource } from "./contract.ts";
import { processSpan } from "./message-spans.ts";
import { measureProblems } from "./problem-metric.ts";

/** A lineage that is still unknown after this many questions is a problem. The first ones may meet a starting server. */
const lineageFailuresMax = 8;

export interface FollowerLoopOptions {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  /** Undefined: the repair source only. */
  readonly bus: EventBus | undefined;
  readonly repair: RepairSource;
  /** Large gaps may be read from the capture stream; needs the permission to create consumers. */
  readonly replay: boolean;
}

export type Delivery = Extract<FollowerEffect, { kind: "deliver" }>;

export interface FollowerLoopHooks {
  /** Undefined: every revision. */
  readonly resources: readonly string[] | undefined;
  /** `traceparent` is that of the span in which the message is processed, if there is one. */
  readonly deliver: (delivery: Delivery, traceparent: string | undefined) => void;
  readonly snapshot: (resource: string, reason: string) => void;
  /** The reader's position, for its status and metrics. */
  readonly revision: () => number;
}

export class FollowerLoop {
  readonly machine: EventFollower;
  readonly #options: FollowerLoopOptions;
  readonly #hooks: FollowerLoopHooks;
  readonly #open = new Map<number, BusSubscription>();
  readonly #subscriptions: BusSubscription[] = [];
  /** The live message that is being handled, if spans are exported. */
  #traced: BusMessage | undefined;
  #running = false;
  #stopped = false;
  /** The questions to the repair source that have no answer yet. */
  readonly #asking = new Set<string>();
  #lineageFailures = 0;
  #lineageProblem: string | undefined;
  #source = "none";
  #timer: Timer | undefined;
  #tickAtMs = Number.POSITIVE_INFINITY;

  constructor(options: FollowerLoopOptions, hooks: FollowerLoopHooks) {
    this.#options = options;
    this.#hooks = hooks;
    const { bus, clock, entropy, repair, scope } = options;
    this.machine = new EventFollower({
      resources: hooks.resources,
      bus: bus !== undefined,
      replay: options.replay && bus !== undefined,
      status: repair.status !== undefined,
      lineage: repair.lineage !== undefined && bus !== undefined,
      prng: createPrng(toHex(entropy.bytes(8))),
      now: clock.monoMs(),
    });
    if (bus !== undefined) this.#subscribe(bus);
    scope.onStop(() => this.stop());
    this.#measure();
    this.#tick();
  }

  start(resource: string, revision: number): void {
    if (!this.#stopped) this.#step((now) => this.machine.start(resource, revision, now));
  }

  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#timer?.cancel();
    for (const subscription of this.#subscriptions) subscription.close();
    for (const source of this.#open.values()) source.close();
    this.#open.clear();
  }

  status(): FollowerStatus {
    const revision = this.#hooks.revision();
    const { counts, head, held, source } = this.machine;
    return {
      source,
      revision,
      head: Math.max(head, revision),
      held,
      gaps: counts.gaps,
      duplicates: counts.duplicates,
      repairs: { js: counts.replays, watch: counts.watches },
      snapshots: counts.snapshots,
    };
  }

  #subscribe(bus: EventBus): void {
    const { resources } = this.#hooks;
    const subjects = resources === undefined ? [liveWildcard] : [...new Set(liveSubjectsOf(resources))];
    for (const subject of subjects) {
      this.#subscriptions.push(bus.subscribe(subject, (message) => this.#receive(message)));
    }
    this.#subscriptions.push(
      bus.subscribe(beaconSubject, ({ data }) => this.#tick((now) => this.machine.beacon(data, now))),
    );
    bus.onStatus((connected) => this.#tick((now) => this.machine.connection(connected, now)));
    measureProblems(this.#options.telemetry.metrics, () => {
      // A reader that knows its lineage also asks when it sees another store's messages, and stays live meanwhile.
      const ofLineage = this.machine.source === "live" ? undefined : this.#lineageProblem;
      return [bus.problem, ofLineage].filter((problem) => problem !== undefined);
    });
  }

  #receive(message: BusMessage): void {
    if (this.#options.telemetry.recording === true) this.#traced = message;
    this.#step((now) => this.machine.live(message.data, now));
    this.#traced = undefined;
  }

  #deliver(delivery: Delivery): void {
    const span = this.#traced && processSpan(this.#options.telemetry, delivery.record.revision, this.#traced);
    this.#hooks.deliver(delivery, span?.traceparent);
    span?.end();
  }

  /** Beacons drive the ticks. The timer only matters when they stop or when work is in progress. */
  #tick(news: (now: number) => void = () => undefined): void {
    if (this.#stopped) return;
    this.#step((now) => {
      news(now);
      this.machine.tick(now);
    });
    this.#reportSource();
    this.#tickAtMs = Number.POSITIVE_INFINITY;
    this.#tickWithin(this.machine.restMs(this.#options.clock.monoMs()));
  }

  #tickWithin(ms: number): void {
    const { clock } = this.#options;
    const atMs = clock.monoMs() + ms;
    if (this.#stopped || this.#tickAtMs <= atMs) return;
    this.#tickAtMs = atMs;
    this.#timer?.cancel();
    this.#timer = clock.after(ms, () => this.#tick());
  }

  #step(input: (now: number) => void): void {
    if (this.#stopped) return;
    if (this.#running) {
      input(this.#options.clock.monoMs()); // re-entered from an effect: the running loop executes the new effects
      return;
    }
    this.#running = true;
    try {
      input(this.#options.clock.monoMs());
      for (let effects = this.machine.takeEffects(); effects.length > 0; effects = this.machine.takeEffects()) {
        for (const effect of effects) this.#execute(effect);
      }
    } catch (error) {
      // The transport must not swallow the error, and nothing may follow a failed delivery, or the consumer would
      // silently continue with a stale view.
      this.stop();
      this.#options.scope.run("eventlog.follower", () => Promise.reject(undelivered(error)));
    } finally {
      this.#running = false;
    }
    if (this.machine.isPressed) this.#tickWithin(eventLogLimits.watchdogTickMs);
  }

  #execute(effect: FollowerEffect): void {
    if (this.#stopped) return;
    switch (effect.kind) {
      case "deliver":
        this.#deliver(effect);
        return;
      case "open-watch":
        this.#openWatch(effect);
        return;
      case "open-replay":
        this.#options.scope.run("eventlog.replay", () => this.#openReplay(effect));
        return;
      case "close":
        this.#open.get(effect.id)?.close();
        this.#open.delete(effect.id);
        return;
      case "snapshot":
        this.#options.telemetry.logger.log("warn", "event log: the state must be read again", {
          resource: effect.resource,
          reason: effect.reason,
        });
        this.#hooks.snapshot(effect.resource, effect.reason);
        return;
      case "ask-status":
        this.#askOnce("eventlog.status", () => this.#askStatus());
        return;
      case "ask-lineage":
        this.#askOnce("eventlog.lineage", () => this.#askLineage());
    }
  }

  /** If the source calls its sink at once, the effects of that run after this method has returned. */
  #openWatch({ id, resource, after }: Extract<FollowerEffect, { kind: "open-watch" }>): void {
    const sink: RepairSink = {
      record: (record) => this.#step((now) => this.machine.repaired(id, record, now)),
      progress: (revision) => this.#step((now) => this.machine.repairProgress(id, revision, now)),
      compacted: () => this.#step(() => this.machine.repairCompacted(id)),
      failed: (error) => {
        this.#options.telemetry.logger.log("debug", "event log: repair ended", { resource, error: messageOf(error) });
        this.#step((now) => this.machine.repairFailed(id, now));
      },
    };
    this.#open.set(id, this.#options.repair.open({ resource, after }, sink));
  }

  async #openReplay({ id, sequence }: { readonly id: number; readonly sequence: number }): Promise<void> {
    const { bus, telemetry } = this.#options;
    let wanted = true;
    this.#open.set(id, { close: () => void (wanted = false) });
    try {
      if (bus === undefined) return;
      const opened = await bus.replay(
        { stream: streamName, filterSubject: captureWildcard, startSequence: sequence },
        (message) => this.#step((now) => this.machine.replayed(id, message, now)),
      );
      if (wanted && !this.#stopped) this.#open.set(id, opened);
      else opened.close();
    } catch (error) {
      telemetry.logger.log("debug", "event log: replay not available", { error: messageOf(error) });
      this.#step((now) => this.machine.replayFailed(id, now));
    }
  }

  #askOnce(name: string, ask: () => Promise<void>): void {
    if (this.#asking.has(name)) return;
    this.#asking.add(name);
    this.#options.scope.run(name, () => ask().finally(() => this.#asking.delete(name)));
  }

  async #askStatus(): Promise<void> {
    const { repair, telemetry } = this.#options;
    if (repair.status === undefined) return;
    try {
      const store = await repair.status();
      this.#tick((now) => this.machine.status(store, now));
    } catch (error) {
      telemetry.logger.log("debug", "event log: the store did not answer", { error: messageOf(error) });
    }
  }

  async #askLineage(): Promise<void> {
    const { repair, telemetry } = this.#options;
    if (repair.lineage === undefined) return;
    try {
      const lineage = await repair.lineage();
      this.#lineageFailures = 0;
      this.#lineageProblem = undefined;
      this.#tick((now) => this.machine.lineage(lineage, now));
    } catch (error) {
      if (++this.#lineageFailures !== lineageFailuresMax) return;
      this.#lineageProblem = `messages are ignored, because the store's lineage cannot be read: ${messageOf(error)}`;
      telemetry.logger.log("warn", `event log: ${this.#lineageProblem}`);
    }
  }

  #reportSource(): void {
    const { source } = this.machine;
    if (source === this.#source) return;
    this.#options.telemetry.logger.log("debug", "event log: source changed", { from: this.#source, to: source });
    this.#source = source;
  }

  #measure(): void {
    const { metrics } = this.#options.telemetry;
    const position = metrics.gauge(
      "keelson_eventlog_follower_revision",
      "Last revision of the event log that this process has applied.",
    );
    const lag = metrics.gauge("keelson_eventlog_follower_lag", "Revisions by which this process lags the known head.");
    const source = metrics.gauge("keelson_eventlog_follower_source", "1 for the source in use.");
    const events = metrics.gauge(
      "keelson_eventlog_follower_events",
      "Gaps, duplicates, repairs and other events so far.",
    );
    metrics.onCollect(() => {
      const status = this.status();
      position.set(status.revision);
      lag.set(Math.max(0, status.head - status.revision));
      for (const name of ["live", "js", "watch", "none"]) source.set(status.source === name ? 1 : 0, { source: name });
      for (const [event, count] of Object.entries(this.machine.counts)) events.set(count, { event });
    });
  }
}
