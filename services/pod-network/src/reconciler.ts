// A reconcile loop for one part of the machine's network. It runs after each change, every few seconds to correct
// drift, and with backoff after a failure.
import { AppError, messageOf, nextBackoffMs } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { Wakeup } from "./wakeup.ts";
import { batchMs, resyncMs, retryMinMs } from "./limits.ts";

export type ReconcilerOptions = {
  /** The name of the part, for logs and readiness messages. */
  readonly what: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Throws AppError when it could not be done. */
  readonly step: () => Promise<void>;
  /** Default: `resyncMs`. */
  readonly everyMs?: number;
  /** A reconciler that must have succeeded first. */
  readonly after?: Reconciler;
};

export class Reconciler {
  readonly #options: ReconcilerOptions;
  readonly #wakeup: Wakeup;
  readonly #next: Reconciler[] = [];
  /** Why the part is out of sync, if it is. */
  problem: string | undefined;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    this.#wakeup = new Wakeup(options.clock);
    this.problem = `${options.what}: not synced yet`;
    if (options.after !== undefined) options.after.#next.push(this);
  }

  /** Something changed. */
  wake(): void {
    this.#wakeup.wake();
  }

  async run(scope: Scope): Promise<void> {
    let retryMs = retryMinMs;
    while (!scope.stopped) {
      if (this.#options.after?.problem !== undefined) {
        await this.#wakeup.wait(scope, resyncMs);
        continue;
      }
      const before = this.problem;
      this.problem = await this.#attempt();
      if (this.problem !== before) this.#report();
      retryMs = this.problem === undefined ? retryMinMs : nextBackoffMs(retryMs, retryMinMs, resyncMs);
      await this.#wakeup.wait(scope, this.problem === undefined ? (this.#options.everyMs ?? resyncMs) : retryMs);
      await scope.sleep(batchMs);
    }
  }

  async #attempt(): Promise<string | undefined> {
    try {
      await this.#options.step();
      return undefined;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return `${this.#options.what}: ${messageOf(error)}`;
    }
  }

  #report(): void {
    const { logger, what } = this.#options;
    if (this.problem === undefined) logger.log("info", `${what}: synced`);
    else logger.log("warn", this.problem);
    for (const next of this.#next) next.wake();
  }
}
