// Token buckets that rate-limit what a peer can do cheaply. Legitimate peers stay far below them; a flood ends the
// connection with ENHANCE_YOUR_CALM. Time is an argument of `Connection.receive`, in monotonic milliseconds.
import { ConnectionError, errorCode } from "./errors.ts";
import {
  idleFramesBurst,
  idleFramesPerSecond,
  resetsBurst,
  resetsPerSecond,
  windowUpdatesBurst,
  windowUpdatesPerSecond,
} from "./limits.ts";

class Budget {
  readonly #name: string;
  readonly #burst: number;
  readonly #perMs: number;
  #left: number;
  #refilledMs: number | undefined;

  constructor(name: string, burst: number, perSecond: number) {
    this.#name = name;
    this.#burst = burst;
    this.#perMs = perSecond / 1_000;
    this.#left = burst;
  }

  /** Throws ConnectionError ENHANCE_YOUR_CALM when nothing is left. */
  spend(nowMs: number): void {
    this.#refilledMs ??= nowMs;
    if (this.#left < 1) {
      this.#left = Math.min(this.#burst, this.#left + (nowMs - this.#refilledMs) * this.#perMs);
      this.#refilledMs = nowMs;
      if (this.#left < 1) throw new ConnectionError(errorCode.enhanceYourCalm, `too many ${this.#name}`);
    }
    this.#left--;
  }

  /** Adds tokens, for an event that entitles the peer to more. */
  earn(count: number): void {
    this.#left = Math.min(this.#burst, this.#left + count);
  }
}

/** The budgets of one peer. */
export class PeerBudgets {
  readonly #resets = new Budget("stream resets", resetsBurst, resetsPerSecond);
  readonly #idleFrames = new Budget("frames that make no progress", idleFramesBurst, idleFramesPerSecond);
  readonly #windowUpdates = new Budget("window updates", windowUpdatesBurst, windowUpdatesPerSecond);
  nowMs = 0;

  /** A stream was reset by the peer, or because of it (§5.4.2). */
  reset(): void {
    this.#resets.spend(this.nowMs);
  }

  /** This side opened a stream. The peer may reset it, as servers do after a complete response (§8.1). */
  streamOpened(): void {
    this.#resets.earn(1);
  }

  /** A frame that made no progress. */
  idleFrame(): void {
    this.#idleFrames.spend(this.nowMs);
  }

  windowUpdate(): void {
    this.#windowUpdates.spend(this.nowMs);
  }

  /** A DATA frame went out: it may be answered by updates of two windows, and by a PING that measures the bandwidth. */
  dataFrame(): void {
    this.#windowUpdates.earn(2);
    this.#idleFrames.earn(1);
  }
}
