// The clock of the scenarios' time limits. It stands still while the API server takes time to answer, so on a starved
// machine a limit allows as much work as on an idle one.
import { setTimeout as sleep } from "node:timers/promises";

const tickMs = 250;
/** Keeps the clock going when the server never answers. */
const answerMsMax = 5_000;

export class ClusterClock {
  #nowMs = 0;
  #isStopped = false;
  readonly #timers = new Set<{ readonly dueMs: number; readonly fire: () => void }>();

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Returns a function that cancels the timer. */
  after(delayMs: number, fire: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, fire };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  /** Ticks until `stop`. `ping` is a request to the cluster; a failure counts as an answer. */
  async run(ping: () => Promise<unknown>): Promise<void> {
    while (!this.#isStopped) {
      await Promise.race([Promise.allSettled([ping()]), sleep(answerMsMax, undefined, { ref: false })]);
      await sleep(tickMs);
      this.#nowMs += tickMs;
      for (const timer of this.#timers) if (timer.dueMs <= this.#nowMs && this.#timers.delete(timer)) timer.fire();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
