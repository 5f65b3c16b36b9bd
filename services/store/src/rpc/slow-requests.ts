// Logs slow requests with their method, client and duration, so that operators see them before clients time out. The
// log is rate-limited and reports the number of suppressed lines.
import type { Clock, Counter, Logger, Metrics, RpcCallContext } from "@keelson/ports";
import { slowRequestLinesMax, slowRequestWindowMs } from "../limits.ts";

export type SlowRequestOptions = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly slowMs: number;
};

export class SlowRequests {
  readonly #options: SlowRequestOptions;
  readonly #total: Counter;
  #windowSinceMs = Number.NEGATIVE_INFINITY;
  #lines = 0;
  #suppressed = 0;

  constructor(options: SlowRequestOptions) {
    this.#options = options;
    this.#total = options.metrics.counter(
      "keelson_store_slow_requests_total",
      "Unary requests slower than --warning-unary-request-duration.",
    );
  }

  /** When a request begins. */
  now(): number {
    return this.#options.clock.monoMs();
  }

  /** Call it when a request ends. `sinceMs` is from `now`, and `failure` is the error that the client got. */
  ended(path: string, sinceMs: number, context: RpcCallContext, failure?: string): void {
    const now = this.#options.clock.monoMs();
    if (now - sinceMs <= this.#options.slowMs || mayTakeLong(path)) return;
    this.#total.add(1, { method: path });
    if (now - this.#windowSinceMs > slowRequestWindowMs) {
      this.#windowSinceMs = now;
      this.#lines = 0;
    }
    if (this.#lines >= slowRequestLinesMax) {
      this.#suppressed++;
      return;
    }
    this.#lines++;
    const suppressed = this.#suppressed > 0 ? { untoldBefore: this.#suppressed } : {};
    this.#suppressed = 0;
    this.#options.logger.log("warn", "slow request", {
      method: path,
      tookMs: Math.round(now - sinceMs),
      expectedMs: this.#options.slowMs,
      from: context.peer,
      traceparent: context.metadata["traceparent"],
      ...(failure === undefined ? {} : { failure }),
      ...suppressed,
    });
  }
}

/** Locks and elections wait for others, by design. */
function mayTakeLong(path: string): boolean {
  return path.startsWith("/v3lockpb.") || path.startsWith("/v3electionpb.");
}
