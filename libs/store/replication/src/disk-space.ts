// Waits out a full disk. Unlike other I/O errors it leaves nothing in doubt: a step that writes all of its bytes again
// can be repeated.
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { diskFullRetryMs } from "./limits.ts";

export function isDiskFull(error: unknown): boolean {
  return error instanceof AppError && error.code === "disk.full";
}

export class SpaceWaiter {
  readonly #clock: Clock;
  #isWaiting = false;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Repeats `step` while it fails with `disk.full`, until `stop`. One step at a time. */
  async run<T>(step: () => Promise<T>): Promise<T> {
    try {
      for (;;) {
        try {
          return await step();
        } catch (error) {
          if (!isDiskFull(error) || this.#isStopped) throw error;
        }
        this.#isWaiting = true;
        await new Promise<void>((resolve) => void this.#clock.after(diskFullRetryMs, resolve));
      }
    } finally {
      this.#isWaiting = false;
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
