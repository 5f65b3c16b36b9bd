// Divides the work on a long list into slices, between which other requests are served. A slice lasts as long as the
// others took before it. With a fixed amount for each turn of the event loop, a busy server would hardly advance the list.
import type { Clock } from "@keelson/ports";
import { listChunkBytes, listSliceMax } from "../limits.ts";

export class TimeSlices {
  readonly #clock: Pick<Clock, "monoMs" | "soon">;
  #bytes = 0;
  #endMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monoMs" | "soon">) {
    this.#clock = clock;
  }

  /** For work that holds no memory. If it is true, the caller awaits `next`. */
  get isOver(): boolean {
    return this.#clock.monoMs() >= this.#endMs;
  }

  /** Counts bytes that were processed. If it returns true, the caller awaits `next`. */
  endsAfter(bytes: number): boolean {
    this.#bytes += bytes;
    if (this.#bytes < listChunkBytes) return false;
    return this.#bytes >= listSliceMax.bytes || this.isOver;
  }

  async next(): Promise<void> {
    const pausedMs = this.#clock.monoMs();
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
    const nowMs = this.#clock.monoMs();
    this.#endMs = nowMs + Math.min(nowMs - pausedMs, listSliceMax.ms);
    this.#bytes = 0;
  }
}
