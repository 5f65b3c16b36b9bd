// The limit on one pod's log volume, in fixed windows of ten seconds. A line counts in the window in which it was
// written, so a backlog after an outage is not taken for a flood.
import { rateWindowsMax } from "./limits.ts";

const windowSeconds = 10;
/** A time up to the tens of its seconds. */
const windowKeyLength = 18;

export class RateLimit {
  readonly #windowBytesMax: number;
  readonly #used = new Map<string, number>();

  /** 0: no limit. */
  constructor(bytesPerSecond: number) {
    this.#windowBytesMax = bytesPerSecond === 0 ? Infinity : bytesPerSecond * windowSeconds;
  }

  /** The line that crosses the limit is the last one of its window to be admitted. */
  admits(time: string, bytes: number): boolean {
    const key = time.slice(0, windowKeyLength);
    const used = this.#used.get(key) ?? 0;
    if (used >= this.#windowBytesMax) return false;
    this.#used.set(key, used + bytes);
    if (this.#used.size > rateWindowsMax) this.#used.delete(this.#used.keys().next().value ?? "");
    return true;
  }
}
