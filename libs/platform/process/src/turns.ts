// Time-slices background work that would otherwise block the event loop: large ranges and lists, watchers that catch up,
// snapshots. Together they get a few tasks and a few milliseconds per turn of the loop, first come first served, so
// requests and heartbeats never wait long. While requests are in flight, each turn is followed by an equally long
// pause. When requests make the turns long, background work gets a share of that time, or it would hardly advance.
import { Deque } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { busyShare, busyTurnMsMax, pauseMsMax, turnMs, turnTasksMax } from "./limits.ts";

type Task = {
  readonly run: () => void;
  /** The task resolves a promise, so its work runs after this turn and no other task may follow it. */
  readonly whole: boolean;
};

export type TurnsOptions = {
  /** Tells whether foreground requests are in flight. Without it, no pause follows a turn. */
  readonly isLoaded?: () => boolean;
  /** A turn lasts this part of the time that it was waited for, up to the maximum. */
  readonly share?: number;
  readonly shareMsMax?: number;
};

export class Turns {
  readonly #clock: Clock;
  readonly #tasks = new Deque<Task>();
  readonly #options: Required<TurnsOptions>;
  #scheduled = false;
  #pauseUntil = 0;
  /** Until then, and for so many more, a slice that ends is followed at once by the next. */
  #shareEndMs = Number.NEGATIVE_INFINITY;
  #slicesLeft = 0;

  constructor(clock: Clock, options: TurnsOptions = {}) {
    this.#clock = clock;
    this.#options = { isLoaded: () => false, share: busyShare, shareMsMax: busyTurnMsMax, ...options };
  }

  get waiting(): number {
    return this.#tasks.size;
  }

  /** Whether the current turn has used up its time, so that `next` would let other work run. */
  get isOver(): boolean {
    return this.#clock.monoMs() >= this.#shareEndMs;
  }

  /** Runs the task in one of the next turns. It must not throw. */
  soon(run: () => void): void {
    this.#add({ run, whole: false });
  }

  /** Resolves when it is the caller's turn; what runs before the next `await` is its slice. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#add({ run: resolve, whole: true });
      if (this.#slicesLeft > 0 && !this.isOver) this.#continue();
    });
  }

  #add(task: Task): void {
    this.#tasks.pushBack(task);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    const scheduledMs = this.#clock.monoMs();
    this.#clock.soon(() => {
      const nowMs = this.#clock.monoMs();
      const { isLoaded, share, shareMsMax } = this.#options;
      const shareMs = Math.min((nowMs - Math.max(scheduledMs, this.#shareEndMs)) * share, shareMsMax);
      const pause = isLoaded() ? this.#pauseUntil - nowMs : 0;
      if (pause < 1) this.#run(shareMs);
      else this.#clock.after(Math.min(pause, pauseMsMax), () => this.#run(shareMs));
    });
  }

  /** Hands the rest of the share to the slice that has waited longest. Other tasks run only from the event loop. */
  #continue(): void {
    if (this.#tasks.peekFront()?.whole !== true) return;
    this.#slicesLeft--;
    this.#tasks.popFront()?.run();
  }

  #run(shareMs: number): void {
    this.#scheduled = false;
    const since = this.#clock.monoMs();
    this.#shareEndMs = since + shareMs;
    this.#slicesLeft = turnTasksMax;
    // An awaited slice runs after this turn ends, so its duration is measured from the next turn.
    this.#clock.soon(() => {
      const now = this.#clock.monoMs();
      this.#pauseUntil = now + (now - since);
    });
    for (let done = 0; done < turnTasksMax; done++) {
      const task = this.#tasks.popFront();
      if (task === undefined) return;
      task.run();
      if (task.whole || this.#clock.monoMs() >= since + Math.max(turnMs, shareMs)) break;
    }
    if (this.#tasks.size > 0) this.#schedule();
  }
}
