// Tracks one member's health from its responses: whether to use it, and when to probe it again. Pure.
import { backoffMs } from "@keelson/base";
import { retryMaxMs, retryMinMs, silentMs } from "./limits.ts";

export class MemberHealth {
  #failures = 0;
  #retryAtMs = 0;
  #waiting = 0;
  /** Since when it has had pending calls without any response. */
  #silentSinceMs = 0;
  #isProbing = false;

  /** It failed, and has not answered since. */
  get isOut(): boolean {
    return this.#failures > 0;
  }

  isSilent(nowMs: number): boolean {
    return this.#waiting > 0 && nowMs - this.#silentSinceMs > silentMs;
  }

  asked(nowMs: number): void {
    if (this.#waiting++ === 0) this.#silentSinceMs = nowMs;
  }

  /** Records the end of a call. `serves` is false when the member could not serve it. */
  ended(nowMs: number, serves: boolean): void {
    this.#waiting--;
    if (serves) {
      this.#silentSinceMs = nowMs;
      this.#failures = 0;
    } else this.failed(nowMs);
  }

  failed(nowMs: number): void {
    this.#retryAtMs = nowMs + backoffMs(++this.#failures, retryMinMs, retryMaxMs);
  }

  /** True once each time a probe is due. */
  isProbeDue(nowMs: number): boolean {
    if (!this.isOut || this.#isProbing || nowMs < this.#retryAtMs) return false;
    this.#isProbing = true;
    return true;
  }

  tried(nowMs: number, serves: boolean): void {
    this.#isProbing = false;
    if (serves) this.#failures = 0;
    else this.failed(nowMs);
  }
}
