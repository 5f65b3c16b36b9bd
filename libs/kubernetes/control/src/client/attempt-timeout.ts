// How long one server may take to respond. A short timeout fails over quickly from a server that hangs. But when the
// store's disks are slow, every server is, and a write that is abandoned has an unknown outcome. So the timeout follows
// the latency of recent writes.
import { DecayingPeak } from "@keelson/base";
import { attemptLatencyFactor, attemptTimeoutMaxMs, attemptTimeoutMs, latencyHalfLifeMs } from "./limits.ts";

export class AttemptTimeout {
  readonly #succeeded = new DecayingPeak(latencyHalfLifeMs);
  /** Of the writes that timed out since the last success. The next success shows whether only their server hung. */
  #timedOut: DecayingPeak | undefined;

  ms(nowMs: number): number {
    const latencyMs = Math.max(this.#succeeded.at(nowMs), this.#timedOut?.at(nowMs) ?? 0);
    return Math.min(attemptTimeoutMaxMs, Math.max(attemptTimeoutMs, Math.ceil(attemptLatencyFactor * latencyMs)));
  }

  writeSucceeded(tookMs: number, nowMs: number): void {
    this.#succeeded.record(tookMs, nowMs);
    this.#timedOut = undefined;
  }

  writeTimedOut(afterMs: number, nowMs: number): void {
    (this.#timedOut ??= new DecayingPeak(latencyHalfLifeMs)).record(afterMs, nowMs);
  }
}
