// Wakes one loop. A signal that arrives while the loop is working is not lost: the next wait returns at once.
import type { Clock, Scope } from "@keelson/ports";

export class Wakeup {
  readonly #clock: Clock;
  #rung = false;
  #finish: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wake(): void {
    this.#rung = true;
    this.#finish?.();
  }

  /** Waits for a signal, for the scope to stop, or for `limitMs`. */
  async wait(scope: Scope, limitMs: number): Promise<void> {
    if (!this.#rung)
      await new Promise<void>((resolve) => {
        const timer = this.#clock.after(limitMs, resolve);
        const forget = scope.onStop(resolve);
        this.#finish = () => {
          timer.cancel();
          forget();
          resolve();
        };
      });
    this.#finish = undefined;
    this.#rung = false;
  }
}
