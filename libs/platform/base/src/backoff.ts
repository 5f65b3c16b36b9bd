// Exponential backoff: a delay that starts at `minMs`, doubles with each failure and stops growing at `maxMs`.
import type { Prng } from "./prng.ts";

/** The delay after `failures` failures in a row. The first one gives `minMs`. */
export function backoffMs(failures: number, minMs: number, maxMs: number): number {
  // The exponent is bounded because 0 times Infinity is NaN.
  return Math.min(maxMs, minMs * 2 ** Math.min(Math.max(0, failures - 1), 64));
}

/** The delay that follows `previousMs`, for callers that keep the delay instead of a count. 0 is followed by `minMs`. */
export function nextBackoffMs(previousMs: number, minMs: number, maxMs: number): number {
  return Math.min(maxMs, Math.max(minMs, previousMs * 2));
}

/** Between half of `delayMs` and all of it, so that clients which failed together do not retry together. */
export function withJitter(delayMs: number, prng: Prng): number {
  return delayMs * (0.5 + prng.float() / 2);
}
