// Delivers audit events to one backend, either blocking the request or asynchronously in batches. Events that the
// backend cannot accept are counted and dropped, so auditing never stalls the server.
import { AppError, messageOf } from "@keelson/base";
import { type AuditEvent, truncated } from "@keelson/audit";
import type { Clock, Scope, Telemetry } from "@keelson/ports";

export type DeliveryOptions = {
  readonly mode: "batch" | "blocking" | "blocking-strict";
  /** Maximum number of buffered events; further ones are dropped. */
  readonly bufferEventsMax: number;
  readonly batchEventsMax: number;
  readonly waitMs: number;
  readonly throttle: { readonly perSecond: number; readonly burst: number } | undefined;
  readonly truncate: { readonly eventBytesMax: number; readonly batchBytesMax: number } | undefined;
};

/** Throws AppError if the events cannot be written. */
export type AuditSink = (events: readonly AuditEvent[]) => Promise<void>;

export class Delivery {
  readonly #plugin: string;
  readonly #sink: AuditSink;
  readonly #options: DeliveryOptions;
  readonly #clock: Clock;
  readonly #telemetry: Telemetry;
  readonly #waiting: AuditEvent[] = [];
  #isDue = false;
  #timer: { cancel(): void } | undefined;
  #wake: (() => void) | undefined;
  #tokens: number;
  #tokensAtMs: number;

  /** `plugin` is the backend's label in metrics. */
  constructor(
    plugin: string,
    sink: AuditSink,
    options: DeliveryOptions,
    world: { readonly clock: Clock; readonly telemetry: Telemetry },
  ) {
    this.#plugin = plugin;
    this.#sink = sink;
    this.#options = options;
    this.#clock = world.clock;
    this.#telemetry = world.telemetry;
    this.#tokens = options.throttle?.burst ?? 0;
    this.#tokensAtMs = world.clock.monoMs();
  }

  /** False when the request has to fail because its event was not written. */
  async deliver(event: AuditEvent): Promise<boolean> {
    const { mode, truncate, bufferEventsMax, batchEventsMax, waitMs } = this.#options;
    const fitting = truncate === undefined ? event : truncated(event, truncate.eventBytesMax);
    if (fitting === undefined) {
      this.#givenUp(1, "the event is too large");
      return true;
    }
    if (mode !== "batch") return (await this.#send([fitting])) || mode === "blocking";
    if (this.#waiting.length >= bufferEventsMax) {
      this.#givenUp(1, "audit buffer queue blocked");
      return true;
    }
    this.#waiting.push(fitting);
    if (this.#waiting.length >= batchEventsMax) this.#due();
    else this.#timer ??= this.#clock.after(waitMs, () => this.#due());
    return true;
  }

  /** Sends batches until the scope stops. */
  async run(scope: Scope): Promise<void> {
    const forget = scope.onStop(() => this.#due());
    while (!scope.stopped) {
      if (!this.#isDue) await new Promise<void>((resolve) => (this.#wake = resolve));
      this.#isDue = false;
      await this.#sendWaiting(scope);
    }
    forget();
  }

  /** Flushes buffered events at shutdown. */
  async flush(): Promise<void> {
    while (this.#waiting.length > 0) if (!(await this.#send(this.#nextBatch()))) return;
  }

  async #sendWaiting(scope: Scope): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    do {
      await this.#throttle(scope);
      if (scope.stopped || this.#waiting.length === 0) return;
      await this.#send(this.#nextBatch());
    } while (this.#waiting.length >= this.#options.batchEventsMax);
    if (this.#waiting.length > 0) this.#timer ??= this.#clock.after(this.#options.waitMs, () => this.#due());
  }

  #due(): void {
    this.#isDue = true;
    this.#wake?.();
    this.#wake = undefined;
  }

  #nextBatch(): AuditEvent[] {
    const { batchEventsMax, truncate } = this.#options;
    const batch = this.#waiting.splice(0, batchEventsMax);
    if (truncate === undefined) return batch;
    let bytes = 0;
    const fitting = batch.findIndex((event) => (bytes += JSON.stringify(event).length) > truncate.batchBytesMax);
    if (fitting > 0) this.#waiting.unshift(...batch.splice(fitting));
    return batch;
  }

  async #send(events: readonly AuditEvent[]): Promise<boolean> {
    try {
      await this.#sink(events);
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#givenUp(events.length, messageOf(error));
      return false;
    }
  }

  #givenUp(count: number, why: string): void {
    const { metrics, logger } = this.#telemetry;
    metrics
      .counter("apiserver_audit_error_total", "Number of audit events that could not be written.")
      .add(count, { plugin: this.#plugin });
    logger.log("error", "failed to write audit events", { plugin: this.#plugin, events: count, why });
  }

  /** Waits until the rate limit allows another batch. */
  async #throttle(scope: Scope): Promise<void> {
    const { throttle } = this.#options;
    if (throttle === undefined) return;
    const now = this.#clock.monoMs();
    this.#tokens = Math.min(throttle.burst, this.#tokens + ((now - this.#tokensAtMs) / 1000) * throttle.perSecond);
    this.#tokensAtMs = now;
    this.#tokens--;
    if (this.#tokens < 0) await scope.sleep((-this.#tokens / throttle.perSecond) * 1000);
  }
}
