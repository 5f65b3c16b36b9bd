// Detects a store member whose host is down. Its connections take a long time to break, so after a period without
// responses its port is probed: a live host accepts connections however busy its processes are. Nothing runs while no
// call is pending.
import type { Clock, Timer } from "@keelson/ports";
import { silentMs } from "./limits.ts";

export type DeadHostDetectorOptions = {
  readonly clock: Clock;
  /** Whether the host accepts connections. */
  readonly isThere: () => Promise<boolean>;
  readonly onGone: () => void;
};

export class DeadHostDetector {
  readonly #options: DeadHostDetectorOptions;
  #waiting = 0;
  #heardMs = 0;
  #timer: Timer | undefined;

  constructor(options: DeadHostDetectorOptions) {
    this.#options = options;
  }

  /** A call begins; `ended` must follow. */
  began(): void {
    if (this.#waiting++ > 0) return;
    this.#heardMs = this.#options.clock.monoMs();
    this.#lookIn(silentMs);
  }

  ended(): void {
    this.#heardMs = this.#options.clock.monoMs();
    if (--this.#waiting > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #lookIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    const { clock, isThere, onGone } = this.#options;
    const heardMs = this.#heardMs;
    const isSilent = clock.monoMs() - heardMs >= silentMs;
    if (isSilent && !(await isThere()) && this.#heardMs === heardMs) onGone();
    if (this.#waiting > 0) this.#lookIn(Math.max(1, silentMs - (clock.monoMs() - this.#heardMs)));
  }
}
