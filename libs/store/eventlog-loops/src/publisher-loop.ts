// The loop around the pure publisher: runs in the store process of the Raft leader, turns applied revisions into
// messages and never makes a write wait. Callbacks only schedule; one turn does everything that is due.
import { AppError, messageOf, toHex } from "@keelson/base";
import type { PublisherEffect } from "@keelson/eventlog";
import { beaconSubject, captureWildcard, eventLogLimits, EventPublisher, streamName } from "@keelson/eventlog";
import type { BusSubscription, Clock, Entropy, EventBus, Scope, Telemetry, Timer } from "@keelson/ports";
import { decodeBeacon } from "@keelson/wire";
import type { EventSource } from "./contract.ts";
import { publishSpan } from "./message-spans.ts";
import { measureProblems } from "./problem-metric.ts";

export interface EventPublisherConfig {
  /** `jetstream`: the stream captures what is published, for replay. `store`: live and beacon only. */
  readonly replay: "jetstream" | "store";
  /** Copies of the stream; 1 with a single server, else 3. */
  readonly replicas: number;
  /** The stream's size limit, if NATS allows that much. Compaction normally trims it earlier. */
  readonly maxBytes: number;
}

export interface EventPublisherOptions {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly bus: EventBus;
  readonly source: EventSource;
  readonly config: EventPublisherConfig;
}

/** State of the publisher, for status pages. */
export interface EventPublisherStatus {
  readonly leading: boolean;
  readonly connected: boolean;
  /** Highest revision handed to the bus. */
  readonly published: number;
  /** Highest revision the stream acknowledged, 0 without capture. */
  readonly captured: number;
  readonly capture: string;
  readonly resyncs: number;
  readonly generations: number;
}

/** Starts publishing whenever this member leads; ends with the scope. */
export function createEventPublisher(options: EventPublisherOptions): { status(): EventPublisherStatus } {
  return new PublisherLoop(options);
}

/**
 * The message size limit, whatever the server allows. A larger record is sent as a reference, and followers fetch it
 * from the store.
 */
const maxMessageBytes = 4 * 1024 * 1024;
/** JetStream reserves a stream's whole size. Large steps down leave most of a limited account to its other streams. */
const streamShrinkFactor = 16;
/** Failures of JetStream are a problem once they have lasted this long. The election of a stream's leader is shorter. */
const captureFailureReportMs = 10_000;

const blockedTexts = {
  user: "its stream's name is taken by a stream that Keelson did not create; choose another with --event-log-prefix",
  store: "its stream belongs to another store; give each control plane its own --event-log-prefix",
} as const;

class PublisherLoop {
  readonly #options: EventPublisherOptions;
  readonly #machine: EventPublisher;
  readonly #inbox: string;
  #scheduled = false;
  #beacons: BusSubscription | undefined;
  /** The latest failure of JetStream since it last worked. */
  #failure: { readonly text: string; readonly reportAtMs: number } | undefined;
  #loggedProblem: string | undefined;
  #timer: Timer | undefined;

  constructor(options: EventPublisherOptions) {
    this.#options = options;
    const { bus, clock, source, scope, config } = options;
    this.#machine = new EventPublisher({ source, capture: config.replay === "jetstream" });
    this.#inbox = `${bus.newInbox()}.${toHex(options.entropy.bytes(4))}`;
    const answers = bus.subscribe(`${this.#inbox}.*.*`, (message) => {
      const [epoch, revision] = message.subject.slice(this.#inbox.length + 1).split(".");
      const ack = bus.parseAck(message);
      if (ack.kind === "refused") this.#failed(`JetStream rejects messages: ${ack.description}`);
      else this.#failure = undefined;
      this.#machine.acked(Number(epoch), Number(revision), { ack, now: clock.monoMs() });
      this.#schedule();
    });
    source.onApplied(() => this.#schedule());
    source.onLeadership(() => this.#schedule());
    bus.onStatus(() => this.#schedule());
    scope.onStop(() => {
      answers.close();
      this.#beacons?.close();
      this.#timer?.cancel();
    });
    const problems = (): string[] => [bus.problem ?? [], this.#captureProblem() ?? []].flat();
    source.showProblems?.(problems);
    source.showStreamStart?.(() => this.#machine.capture.streamStart);
    measureProblems(options.telemetry.metrics, problems);
    this.#measure();
    this.#turn();
  }

  status(): EventPublisherStatus {
    const { capture, leading, liveNext } = this.#machine;
    return {
      leading,
      connected: this.#options.bus.connected,
      published: leading ? liveNext - 1 : 0,
      captured: capture.acked,
      capture: capture.state,
      resyncs: capture.counts.resyncs,
      generations: capture.counts.generations,
    };
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#options.clock.soon(() => {
      this.#scheduled = false;
      this.#turn();
    });
  }

  #turn(): void {
    const { bus, clock, scope, source } = this.#options;
    if (scope.stopped) return;
    const now = clock.monoMs();
    const { leader, term } = source.isLeader();
    if (leader && source.lineage?.().id !== "") this.#machine.lead(term, now);
    else this.#machine.resign();
    const { connected, outboundBytes } = bus;
    const maxPayloadBytes = Math.min(bus.maxPayloadBytes, maxMessageBytes);
    const more = this.#machine.step({ connected, outboundBytes, maxPayloadBytes }, now);
    for (const effect of this.#machine.takeEffects()) this.#execute(effect);
    this.#followBeacons();
    this.#reviewCapture();
    this.#timer?.cancel();
    if (more) this.#schedule();
    else this.#timer = clock.after(this.#machine.restMs(now), () => this.#turn());
  }

  /** Subscribes only while the stream is another store's, so a store that has NATS to itself needs no such permission. */
  #followBeacons(): void {
    const { bus, clock } = this.#options;
    const { capture, leading } = this.#machine;
    if (leading && capture.wantsBeacons) {
      this.#beacons ??= bus.subscribe(beaconSubject, ({ data }) => {
        const beacon = decodeBeacon(data);
        if (beacon !== undefined) capture.heard(beacon, clock.monoMs());
      });
    } else {
      this.#beacons?.close();
      this.#beacons = undefined;
    }
  }

  #failed(text: string, graceMs = captureFailureReportMs): void {
    const reportAtMs = Math.min(this.#failure?.reportAtMs ?? Infinity, this.#options.clock.monoMs() + graceMs);
    this.#failure = { text, reportAtMs };
  }

  /** Forgets a failure that is over, and logs a problem when it begins. */
  #reviewCapture(): void {
    if (this.#machine.capture.isQuiet) this.#failure = undefined;
    const problem = this.#captureProblem();
    if (problem !== undefined && problem !== this.#loggedProblem)
      this.#options.telemetry.logger.log("warn", `event log: ${problem}`);
    this.#loggedProblem = problem;
  }

  #captureProblem(): string | undefined {
    const { blockedBy, state } = this.#machine.capture;
    if (state === "off") return undefined;
    if (blockedBy !== undefined) return `nothing is kept for replay: ${blockedTexts[blockedBy]}`;
    if (this.#failure === undefined || this.#options.clock.monoMs() < this.#failure.reportAtMs) return undefined;
    return `nothing is kept for replay: ${this.#failure.text}`;
  }

  #execute(effect: PublisherEffect): void {
    const { bus } = this.#options;
    switch (effect.kind) {
      case "publish":
        this.#publish(effect);
        return;
      case "beacon":
        bus.publish(beaconSubject, effect.payload);
        return;
      default:
        this.#options.scope.run(`eventlog.${effect.kind}`, () => this.#ask(effect));
    }
  }

  #publish({ subject, payload, fence, revision, epoch }: Extract<PublisherEffect, { kind: "publish" }>): void {
    const { bus, source, telemetry } = this.#options;
    const span =
      telemetry.recording === true
        ? publishSpan(telemetry, source.readRevision(revision), { subject, data: payload })
        : undefined;
    const headers: Record<string, string> = { "Nats-Expected-Last-Sequence": String(fence) };
    if (span !== undefined) headers["traceparent"] = span.traceparent;
    const reply = epoch === undefined ? {} : { reply: `${this.#inbox}.${epoch}.${revision}` };
    bus.publish(subject, payload, { headers, ...reply });
    span?.end();
  }

  async #ask(effect: Exclude<PublisherEffect, { kind: "publish" | "beacon" }>): Promise<void> {
    const { bus, clock, source } = this.#options;
    const { streamTimeoutMs } = eventLogLimits;
    switch (effect.kind) {
      case "ask-stream": {
        const state = await this.#attempt(() => bus.streamState(streamName, streamTimeoutMs));
        this.#machine.streamAnswered(effect.request, state ?? "missing", clock.monoMs());
        break;
      }
      case "read-message": {
        const payload = await this.#attempt(() => bus.readMessage(streamName, effect.sequence, streamTimeoutMs));
        this.#machine.lastMessage(effect.request, payload ?? "missing", clock.monoMs());
        break;
      }
      case "confirm": {
        const leader = await this.#attempt(() => source.confirmedLeader());
        this.#machine.confirmed(effect.request, leader === true, clock.monoMs());
        break;
      }
      case "replace": {
        const outcome = await this.#attempt(() => this.#replace(effect), 0);
        this.#machine.replaced(effect.request, outcome !== "failed", clock.monoMs());
        break;
      }
      case "purge":
        await this.#attempt(() => bus.purgeStream(streamName, effect.sequence));
    }
    this.#schedule();
  }

  async #replace({ remove, description }: { readonly remove: boolean; readonly description: string }): Promise<void> {
    const { bus, config, telemetry } = this.#options;
    if (remove) await bus.deleteStream(streamName);
    const stream = { name: streamName, subjects: [captureWildcard], replicas: config.replicas, maxMessageBytes };
    for (let { maxBytes } = config; ; maxBytes = Math.floor(maxBytes / streamShrinkFactor)) {
      try {
        await bus.createStream({ ...stream, maxBytes, description });
        telemetry.logger.log("info", "event log: new capture stream", { description, remove, maxBytes });
        return;
      } catch (error) {
        const isOverLimit = error instanceof AppError && error.details["isOverLimit"] === true;
        if (!isOverLimit || maxBytes / streamShrinkFactor < maxMessageBytes) throw error;
      }
    }
  }

  /** After "failed", the capture resyncs from the stream's state. */
  async #attempt<T>(request: () => Promise<T>, graceMs?: number): Promise<T | "failed"> {
    try {
      return await request();
    } catch (error) {
      this.#options.telemetry.logger.log("debug", "event log: request failed", { error: messageOf(error) });
      this.#failed(messageOf(error), graceMs);
      return "failed";
    }
  }

  #measure(): void {
    const { metrics } = this.#options.telemetry;
    const published = metrics.gauge(
      "keelson_eventlog_published_revision",
      "Highest revision handed to the event log, 0 while not leading.",
    );
    const captured = metrics.gauge(
      "keelson_eventlog_captured_revision",
      "Highest revision the capture stream acknowledged.",
    );
    const events = metrics.gauge(
      "keelson_eventlog_capture_events",
      "Resyncs, refusals, timeouts, rewinds and generations so far.",
    );
    metrics.onCollect(() => {
      const status = this.status();
      published.set(status.published);
      captured.set(status.captured);
      for (const [event, count] of Object.entries(this.#machine.capture.counts)) events.set(count, { event });
    });
  }
}
