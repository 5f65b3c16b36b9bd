// The archive's background tasks that failed when they last ran. No failure of the archive stops the store: it becomes
// a warning, and the task waits longer before each further attempt.
import { messageOf, nextBackoffMs } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { isDiskFull } from "@keelson/replication";
import { retryMsMax, tickMs } from "./limits.ts";

type Failure = { readonly error: unknown; readonly delayMs: number; readonly retryAtMs: number };
type World = { readonly clock: Clock; readonly logger: Logger; readonly scope: Scope };

export class Failures {
  readonly #world: World;
  readonly #failures = new Map<string, Failure>();

  constructor(world: World) {
    this.#world = world;
  }

  get warnings(): string[] {
    return [...this.#failures].map(([task, { error }]) => `the archive cannot ${task}: ${messageOf(error)}`);
  }

  has(task: string): boolean {
    return this.#failures.has(task);
  }

  /** Whether the task failed for lack of disk space. */
  lacksRoom(task: string): boolean {
    return isDiskFull(this.#failures.get(task)?.error);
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
      this.#failures.set(task, { error, delayMs, retryAtMs: clock.monoMs() + delayMs });
      return undefined;
    }
  }
}
