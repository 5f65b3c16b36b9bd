// The archive's background tasks that failed when they last ran. No failure of the archive stops the store: it becomes
// a warning, and the task waits longer before each further attempt.
import { messageOf, nextBackoffMs } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { isDiskFull } from "@keelson/replication";
import { retryMsMax, tickMs } from "./limits.ts";

type Failure = {
  readonly message: string;
  readonly isDiskFull: boolean;
  readonly delayMs: number;
  readonly retryAtMs: number;
};

export class Failures {
  readonly #world: { readonly clock: Clock; readonly logger: Logger; readonly scope: Scope };
  readonly #failures = new Map<string, Failure>();

  constructor(world: { readonly clock: Clock; readonly logger: Logger; readonly scope: Scope }) {
    this.#world = world;
  }

  get warnings(): string[] {
    return [...this.#failures].map(([task, { message }]) => `the archive cannot ${task}: ${message}`);
  }

  has(task: string): boolean {
    return this.#failures.has(task);
  }

  /** Whether the task failed for lack of disk space. */
  lacksRoom(task: string): boolean {
    return this.#failures.get(task)?.isDiskFull === true;
  }

  /** Lets a failed task be tried again at once. */
  skipDelay(task: string): void {
    const failure = this.#failures.get(task);
    if (failure !== undefined) this.#failures.set(task, { ...failure, retryAtMs: 0 });
  }

  /** Undefined when the task failed, or is not to be tried again yet. `task` completes "the archive cannot". */
  async attempt<T>(task: string, run: () => Promise<T>): Promise<T | undefined> {
    const { clock, logger, scope } = this.#world;
    const before = this.#failures.get(task);
    if (scope.stopped || (before !== undefined && clock.monoMs() < before.retryAtMs)) return undefined;
    try {
      const result = await run();
      if (this.#failures.delete(task)) logger.log("info", `the archive can ${task} again`);
      return result;
    } catch (error) {
      if (before === undefined && !scope.stopped) logger.log("warn", `the archive cannot ${task}`, { cause: error });
      const delayMs = nextBackoffMs(before?.delayMs ?? 0, tickMs / 2, retryMsMax);
      this.#failures.set(task, {
        message: messageOf(error),
        isDiskFull: isDiskFull(error),
        delayMs,
        retryAtMs: clock.monoMs() + delayMs,
      });
      return undefined;
    }
  }
}
