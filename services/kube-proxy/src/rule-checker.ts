// Periodically checks that no other program has changed the node's rules. Listing them can take seconds, and a failover
// must not wait for that. So a check runs in the background, and a change during it discards its result.
import { AppError, messageOf } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { Forwarder } from "./forwarder.ts";
import { discardedChecksMax } from "./limits.ts";

export type RuleCheckerWorld = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly forwarder: Pick<Forwarder, "check">;
  readonly checkPeriodMs: number;
};

export class RuleChecker {
  readonly #world: RuleCheckerWorld;
  readonly #onChecked: () => void;
  #checkedMs: number;
  #running: { isOutdated: boolean } | undefined;
  #isRequested = false;
  /** Checks in a row whose result was discarded. */
  #discarded = 0;

  /** `onChecked` must lead to a write, which restores damaged rules. */
  constructor(world: RuleCheckerWorld, onChecked: () => void) {
    this.#world = world;
    this.#onChecked = onChecked;
    this.#checkedMs = world.clock.monoMs();
  }

  get dueInMs(): number {
    const { clock, checkPeriodMs } = this.#world;
    if (this.#running !== undefined) return checkPeriodMs;
    return this.#isRequested ? 0 : Math.max(0, this.#checkedMs + checkPeriodMs - clock.monoMs());
  }

  /** Makes a check due. One that is running may have read the rules too early, so it does not count. */
  checkSoon(): void {
    this.#isRequested = true;
  }

  /** To be called when the forwarder's desired state changes. */
  noteChange(): void {
    if (this.#running !== undefined) this.#running.isOutdated = true;
  }

  /** To be called after a successful write. The next change must wait for the promise. */
  async checkIfDue(scope: Scope): Promise<void> {
    if (this.#running !== undefined || this.dueInMs > 0) return;
    if (this.#discarded >= discardedChecksMax) await this.#check();
    else scope.run("check rules", () => this.#check());
  }

  async #check(): Promise<void> {
    const { clock, forwarder, logger } = this.#world;
    const running = { isOutdated: false };
    this.#running = running;
    const wasRequested = this.#isRequested;
    this.#isRequested = false;
    try {
      if (!(await forwarder.check(() => running.isOutdated)))
        logger.log("warn", "the proxy rules were changed externally; rewriting them");
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("warn", "failed to check the proxy rules", { reason: messageOf(error) });
    }
    if (wasRequested && running.isOutdated) this.#isRequested = true;
    this.#discarded = running.isOutdated ? this.#discarded + 1 : 0;
    this.#running = undefined;
    this.#checkedMs = clock.monoMs();
    this.#onChecked();
  }
}
