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
    if (this.#free === 0) await this.#queue();
    else this.#free--;
    try {
      return await task();
    } finally {
      this.#release();
    }
  }

  /** For the holder of a permit: lets others use it while the task runs. */
  async withoutPermit<T>(task: () => Promise<T>): Promise<T> {
    this.#release();
    try {
      return await task();
    } finally {
      if (this.#free === 0) await this.#queue();
      else this.#free--;
    }
  }

  #queue(): Promise<void> {
    return new Promise((resolve) => this.#waiting.pushBack(resolve));
  }

  #release(): void {
    const next = this.#waiting.popFront();
    if (next === undefined) this.#free++;
    else next();
  }
}
