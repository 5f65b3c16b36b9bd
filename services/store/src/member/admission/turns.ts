// Time-slices background work that would otherwise block the event loop: large ranges, watchers that catch up,
// snapshots. Together they get a few tasks and a few milliseconds per turn of the loop, first come first served, so
// requests and heartbeats never wait long. While requests are in flight, each turn is followed by an equally long
// pause.
import { Deque } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { pauseMsMax, turnMs, turnTasksMax } from "./limits.ts";

type Task = {
  readonly run: () => void;
  /** The task resolves a promise, so its work runs after this turn and no other task may follow it. */
  readonly whole: boolean;
};

export class Turns {
  readonly #clock: Clock;
  readonly #tasks = new Deque<Task>();
  readonly #loaded: () => boolean;
  #scheduled = false;
  #pauseUntil = 0;

  /** `loaded` tells whether foreground requests are in flight. */
  constructor(clock: Clock, loaded: () => boolean = () => false) {
    this.#clock = clock;
    this.#loaded = loaded;
  }

  get waiting(): number {
    return this.#tasks.size;
  }

  /** Runs the task in one of the next turns. It must not throw. */
  soon(run: () => void): void {
    this.#add({ run, whole: false });
  }

  /** Resolves when it is the caller's turn; what runs before the next `await` is its slice. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#add({ run: resolve, whole: true }));
  }

  #add(task: Task): void {
    this.#tasks.pushBack(task);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.soon(() => {
      const pause = this.#loaded() ? this.#pauseUntil - this.#clock.monoMs() : 0;
      if (pause < 1) this.#run();
      else this.#clock.after(Math.min(pause, pauseMsMax), () => this.#run());
    });
  }

  #run(): void {
    this.#scheduled = false;
    const since = this.#clock.monoMs();
    // An awaited slice runs after this turn ends, so its duration is measured from the next turn.
    this.#clock.soon(() => {
      const now = this.#clock.monoMs();
      this.#pauseUntil = now + (now - since);
    });
    for (let done = 0; done < turnTasksMax; done++) {
      const task = this.#tasks.popFront();
      if (task === undefined) return;
      task.run();
      if (task.whole || this.#clock.monoMs() >= since + turnMs) break;
    }
    if (this.#tasks.size > 0) this.#schedule();
  }
}
