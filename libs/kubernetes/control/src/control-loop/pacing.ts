// Delays a key after a slow plan. A workload with ten thousand pods would otherwise be planned in full for every few
// pod changes. The delay batches changes and bounds the share of time spent planning.
import type { ObjectKey } from "@keelson/api";
import { planPauseMsMax, planShareMax, slowKeysMax, slowPlanMs } from "./limits.ts";

export class Pacing {
  /** Keys whose last plan was slow. */
  readonly #slow = new Map<ObjectKey, { readonly tookMs: number; readonly nextMs: number }>();

  /** One slow plan may be due to garbage collection or machine load, so the faster of the last two is used. */
  planned(key: ObjectKey, { beganMs, endedMs }: { readonly beganMs: number; readonly endedMs: number }): void {
    const tookMs = endedMs - beganMs;
    if (tookMs < slowPlanMs) return void this.#slow.delete(key);
    const usualMs = Math.min(tookMs, this.#slow.get(key)?.tookMs ?? 0);
    this.#slow.set(key, { tookMs, nextMs: beganMs + Math.min(usualMs / planShareMax, planPauseMsMax) });
    if (this.#slow.size > slowKeysMax) this.#slow.delete(this.#slow.keys().next().value as ObjectKey);
  }

  /** The key's remaining delay. */
  pauseMs(key: ObjectKey, nowMs: number): number {
    return Math.max(0, (this.#slow.get(key)?.nextMs ?? nowMs) - nowMs);
  }
}
