// When a pod's token or certificate is to be replaced. The wait is monotonic, so it holds on a node whose clock differs
// from the issuer's. It ends early if the wall clock is set: the issuer's may have been set too, and then the credential
// has expired or is not valid yet.
import type { Clock } from "@keelson/ports";
import { clockStepMinMs } from "../limits.ts";

export class RefreshTime {
  readonly #clock: Clock;
  readonly #atMs: number;
  readonly #wallOffsetMs: number;

  constructor(clock: Clock, inMs: number) {
    this.#clock = clock;
    this.#atMs = clock.monoMs() + inMs;
    this.#wallOffsetMs = clock.wallMs() - clock.monoMs();
  }

  /** 0 once it is due. */
  get leftMs(): number {
    const nowMs = this.#clock.monoMs();
    const wasSet = Math.abs(this.#clock.wallMs() - nowMs - this.#wallOffsetMs) >= clockStepMinMs;
    return wasSet ? 0 : Math.max(0, this.#atMs - nowMs);
  }
}
