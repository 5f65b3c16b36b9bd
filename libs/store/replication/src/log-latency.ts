// Measures how long an entry takes from the end of the log to a later stage, such as being applied. It times one entry
// at a time and is sampled on ticks, so it costs a write nothing.
import { DecayingPeak } from "@keelson/base";
import { latencyHalfLifeMs, latencySampleMaxAgeMs, latencySamples } from "./limits.ts";

export class LogLatency {
  /** The entry that is being timed. */
  #timed: { readonly index: number; readonly sinceMs: number } | undefined;
  #lastIndex = 0;
  #samples: number[] = [];
  #sampledMs = 0;
  readonly #peak = new DecayingPeak(latencyHalfLifeMs);
  #nowMs = 0;

  /** Records that the log ends at `lastIndex`, and that the entries up to `reachedIndex` have reached the stage. */
  observe(lastIndex: number, reachedIndex: number, nowMs: number): void {
    this.#age(nowMs);
    const timed = this.#timed;
    // A truncation may have removed the timed entry.
    if (timed !== undefined && reachedIndex < Math.min(timed.index, lastIndex)) return;
    if (timed !== undefined) this.#add(nowMs - timed.sinceMs);
    else if (lastIndex > this.#lastIndex && reachedIndex >= lastIndex) this.#add(0);
    this.#lastIndex = lastIndex;
    this.#timed = reachedIndex < lastIndex ? { index: lastIndex, sinceMs: nowMs } : undefined;
  }

  /** Use instead of `observe` while entries cannot advance at any speed, for example without a leader. */
  suspend(nowMs: number): void {
    this.#age(nowMs);
    this.#timed = undefined;
  }

  get isTiming(): boolean {
    return this.#timed !== undefined;
  }

  /** The median of the last samples, which a single stall does not move. */
  get typicalMs(): number {
    return this.#samples.toSorted((a, b) => b - a)[latencySamples >> 1] ?? 0;
  }

  /** The decaying peak, including the entry that is still being timed. */
  get slowestMs(): number {
    return Math.max(this.#peak.at(this.#nowMs), this.#timed === undefined ? 0 : this.#nowMs - this.#timed.sinceMs);
  }

  #add(tookMs: number): void {
    this.#samples = [...this.#samples, tookMs].slice(-latencySamples);
    this.#sampledMs = this.#nowMs;
    this.#peak.record(tookMs, this.#nowMs);
  }

  #age(nowMs: number): void {
    this.#nowMs = nowMs;
    if (this.#samples.length > 0 && nowMs - this.#sampledMs > latencySampleMaxAgeMs) this.#samples = [];
  }
}
