// How long a key rests after a plan that took long. A workload of ten thousand pods would be planned again for every few of them that
// change, each time over all: with a pause the changes gather, and planning takes a bounded share of the time.
import type { ObjectKey } from "@keelson/api";
import { planPauseMsMax, planShareMax, slowKeysMax, slowPlanMs } from "./limits.ts";

export class Pacing {
  /** Of keys whose last plan was slow. */
  readonly #slow = new Map<ObjectKey, { readonly tookMs: number; readonly nextMs: number }>();

  /** One slow plan may be the collector's or the machine's doing: the shorter of the last two counts. */
  planned(key: ObjectKey, { beganMs, endedMs }: { readonly beganMs: number; readonly endedMs: number }): void {
    const tookMs = endedMs - beganMs;
    if (tookMs < slowPlanMs) return void this.#slow.delete(key);
    const usualMs = Math.min(tookMs, this.#slow.get(key)?.tookMs ?? 0);
    this.#slow.set(key, { tookMs, nextMs: beganMs + Math.min(usualMs / planShareMax, planPauseMsMax) });
    if (this.#slow.size > slowKeysMax) this.#slow.delete(this.#slow.keys().next().value as ObjectKey);
  }

  /** What is left of the key's pause. */
  pauseMs(key: ObjectKey, nowMs: number): number {
    return Math.max(0, (this.#slow.get(key)?.nextMs ?? nowMs) - nowMs);
  }
}
