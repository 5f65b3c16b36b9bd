// A reconcile loop for one part of the machine's network. It runs after each change, every few seconds to correct
// drift, and with backoff after a failure.
import { AppError, messageOf } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { Bell } from "./bell.ts";
import { gatherMs, lookAgainMs, retryMinMs } from "./limits.ts";

export type UpkeepOptions = {
  /** The name of the part, for logs and readiness messages. */
  readonly what: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Throws AppError when it could not be done. */
  readonly step: () => Promise<void>;
  /** A reconciler that must have succeeded first. */
  readonly after?: Upkeep;
};

export class Upkeep {
  readonly #options: UpkeepOptions;
  readonly #bell: Bell;
  readonly #next: Upkeep[] = [];
  /** Why the part is out of sync, if it is. */
  problem: string | undefined;

  constructor(options: UpkeepOptions) {
    this.#options = options;
    this.#bell = new Bell(options.clock);
    this.problem = `${options.what}: not synced yet`;
    if (options.after !== undefined) options.after.#next.push(this);
  }

  /** Something changed. */
  ring(): void {
    this.#bell.ring();
  }

  async run(scope: Scope): Promise<void> {
    let retryMs = retryMinMs;
    while (!scope.stopped) {
      if (this.#options.after?.problem !== undefined) {
        await this.#bell.wait(scope, lookAgainMs);
        continue;
      }
      const before = this.problem;
      this.problem = await this.#attempt();
      if (this.problem !== before) this.#report();
      retryMs = this.problem === undefined ? retryMinMs : Math.min(lookAgainMs, retryMs * 2);
      await this.#bell.wait(scope, this.problem === undefined ? lookAgainMs : retryMs);
      await scope.sleep(gatherMs);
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
    for (const next of this.#next) next.ring();
  }
}
