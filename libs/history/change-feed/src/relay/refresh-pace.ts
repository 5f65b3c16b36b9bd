// Limits how often a relay repeats its snapshot. Each one pushes older messages out of a full stream, and a stream that
// cannot hold a whole one would otherwise get nothing else.
import { backoffMs } from "@keelson/base";
import type { Clock, Logger } from "@keelson/ports";
import { misfitsUntilReported, refreshPauseFactor, smallStreamPauseMsMax, streamCheckIntervalMs } from "./limits.ts";

const tooSmall = "the stream is too small to hold a snapshot, so no consumer can start: raise its limits";

export class RefreshPace {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** When the snapshot began that is being repeated. */
  #startedAtMs: number | undefined;
  #allowedAtMs = -Infinity;
  /** How many repeated snapshots in a row had lost their reset by the time they were complete. */
  #misfits = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get isAllowed(): boolean {
    return this.#clock.monoMs() >= this.#allowedAtMs;
  }

  get problem(): string | undefined {
    return this.#misfits >= misfitsUntilReported ? tooSmall : undefined;
  }

  noteStart(): void {
    this.#startedAtMs = this.#clock.monoMs();
  }

  /** Takes the result of a check of the stream, which is never in the middle of a snapshot. */
  noteCheck({ hasLostReset }: { readonly hasLostReset: boolean }): void {
    if (!hasLostReset) this.#misfits = 0;
    if (this.#startedAtMs === undefined) return;
    if (hasLostReset && ++this.#misfits === misfitsUntilReported) this.#logger.log("warn", tooSmall);
    const nowMs = this.#clock.monoMs();
    const misfitPauseMs = hasLostReset ? backoffMs(this.#misfits, streamCheckIntervalMs, smallStreamPauseMsMax) : 0;
    this.#allowedAtMs = nowMs + (nowMs - this.#startedAtMs) * refreshPauseFactor + misfitPauseMs;
    this.#startedAtMs = undefined;
  }
}
