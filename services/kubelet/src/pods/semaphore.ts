// A semaphore that runs a bounded number of tasks at a time, in FIFO order.
import { Deque } from "@keelson/base";

export class Semaphore {
  readonly #waiting = new Deque<() => void>();
  #free: number;

  constructor(permits: number) {
    this.#free = permits;
  }

  /** Runs the task as soon as a permit is free. */
  async withPermit<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free === 0) await new Promise<void>((resolve) => this.#waiting.pushBack(resolve));
    else this.#free--;
    try {
      return await task();
    } finally {
      const next = this.#waiting.popFront();
      if (next === undefined) this.#free++;
      else next();
    }
  }
}
