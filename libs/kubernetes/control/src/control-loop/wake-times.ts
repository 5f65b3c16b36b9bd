// A plan asks to be run again at a time of the wall clock, but the queue's timers count monotonic time. When the wall
// clock steps forward, as after a correction by NTP or a suspend, those timers are shortened.
import type { ObjectKey } from "@keelson/api";
import type { Clock, Timer } from "@keelson/ports";
import { clockCheckMs, clockStepMs } from "./limits.ts";
import type { KeyCause, WorkQueue } from "./work-queue.ts";

export class WakeTimes {
  readonly #clock: Clock;
  readonly #queue: Pick<WorkQueue, "addAfter">;
  /** Only those that are further away than one check. */
  readonly #distant = new Map<ObjectKey, number>();
  /** The least difference between the two clocks at which one of them was scheduled. */
  #offsetMs = Infinity;
  #check: Timer | undefined;

  constructor(clock: Clock, queue: Pick<WorkQueue, "addAfter">) {
    this.#clock = clock;
    this.#queue = queue;
  }

  set(key: ObjectKey, atWallMs: number, cause?: KeyCause): void {
    const nowMs = this.#clock.wallMs();
    this.#queue.addAfter(key, Math.max(1, atWallMs - nowMs), cause);
    if (atWallMs - nowMs <= clockCheckMs) return this.forget(key);
    this.#distant.set(key, atWallMs);
    this.#offsetMs = Math.min(this.#offsetMs, nowMs - this.#clock.monoMs());
    this.#checkLater();
  }

  forget(key: ObjectKey): void {
    this.#distant.delete(key);
  }

  close(): void {
    this.#distant.clear();
    this.#check?.cancel();
  }

  #checkLater(): void {
    if (this.#check !== undefined || this.#distant.size === 0) return;
    this.#check = this.#clock.after(clockCheckMs, () => {
      this.#check = undefined;
      if (this.#clock.wallMs() - this.#clock.monoMs() > this.#offsetMs + clockStepMs) {
        this.#offsetMs = Infinity;
        for (const [key, atWallMs] of this.#distant) this.set(key, atWallMs);
      }
      this.#checkLater();
    });
  }
}
