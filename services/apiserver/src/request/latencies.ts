// Where a request spent its time, for the audit annotations of slow requests. Only a server that audits measures it.
import { formatDuration } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { slowRequestMs } from "../limits.ts";

/** The last part of an annotation's key. */
type Layer =
  | "authentication"
  | "impersonation"
  | "authorization"
  | "apf-queue-wait"
  | "mutating-webhook"
  | "validating-webhook"
  | "etcd"
  | "response-write";

export class Latencies {
  readonly #clock: Clock;
  readonly #startedMs: number;
  readonly #layers = new Map<Layer, { running: number; sinceMs: number; totalMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startedMs = clock.monoMs();
  }

  /** Returns the function that ends the measurement. The time of calls that overlap counts once. */
  start(layer: Layer): () => void {
    const time = this.#layers.get(layer) ?? { running: 0, sinceMs: 0, totalMs: 0 };
    this.#layers.set(layer, time);
    if (time.running++ === 0) time.sinceMs = this.#clock.monoMs();
    return () => {
      if (--time.running === 0) time.totalMs += this.#clock.monoMs() - time.sinceMs;
    };
  }

  /** Adds nothing for a fast request. A call that has failed or not returned counts until now. */
  annotate(annotations: Map<string, string>): void {
    const nowMs = this.#clock.monoMs();
    if (nowMs - this.#startedMs <= slowRequestMs) return;
    annotations.set("apiserver.latency.k8s.io/total", formatDuration(nowMs - this.#startedMs));
    for (const [layer, { running, sinceMs, totalMs }] of this.#layers) {
      const spentMs = totalMs + (running > 0 ? nowMs - sinceMs : 0);
      if (spentMs > 0) annotations.set(`apiserver.latency.k8s.io/${layer}`, formatDuration(spentMs));
    }
  }
}
