// Adapts the lease duration to API latency. It is normally short, so that a hung holder is replaced quickly, and grows
// when responses are slow: the next holder would be just as slow, and a failover would only lose the work in progress.
// Holder and standby apply the same rule to their own measurements.
import { backoffMs } from "@keelson/base";

export type LeaseTerms = {
  readonly leaseDurationMs: number;
  readonly retryPeriodMs: number;
};

/** The Lease covers the retry period plus this many times the slowest recent latency. */
const latencyMultiple = 5;
/** Leaves time for the renewal, a write that raced with it, and that write's second attempt. */
const renewalLatencyMultiple = 3;
/** Upper bound of the extended duration. */
export const extendedLeaseMaxMs = 30_000;
/** The duration written while heartbeats are in use, and the remaining time below which it is written again. */
export const heartbeatLeaseMs = 30_000;
export const heartbeatLeaseRemainingMs = 10_000;
/** Lower bound of a request's timeout. */
const requestTimeoutMinMs = 100;
/** Decay applied to the peak latency on each new sample. */
const latencyDecay = 0.95;

/** The decaying peak of recent API latencies. */
export class PeakLatency {
  #ms = 0;

  get ms(): number {
    return this.#ms;
  }

  /** Records a request that took `tookMs`, or has been pending for that long. */
  note(tookMs: number): void {
    this.#ms = Math.max(tookMs, this.#ms * latencyDecay);
  }

  /** Resets the estimate to this sample. */
  is(tookMs: number): void {
    this.#ms = tookMs;
  }
}

/** The configured duration if it is long enough, otherwise a longer one in whole seconds. */
export function effectiveLeaseMs({ leaseDurationMs, retryPeriodMs }: LeaseTerms, latencyMs: number): number {
  const neededSeconds = wholeSeconds(retryPeriodMs + latencyMultiple * latencyMs);
  if (neededSeconds <= wholeSeconds(leaseDurationMs)) return leaseDurationMs;
  return Math.max(leaseDurationMs, Math.min(extendedLeaseMaxMs, neededSeconds * 1000));
}

/**
 * The time from the start of one renewal to the next. A renewal changes the revision that fences the holder's writes, so
 * those in flight are repeated, and renewals without a pause would starve them. The last one took `tookMs`, and lets the
 * holder act for `grantedMs`.
 */
export function renewalPeriodMs({ retryPeriodMs }: LeaseTerms, tookMs: number, grantedMs: number): number {
  return Math.max(retryPeriodMs, Math.min(renewalLatencyMultiple * tookMs, grantedMs / 2));
}

/** Half of the time that is left, doubled for each request that got no response. */
export function requestTimeoutMs(leftMs: number, unanswered: number): number {
  const timeoutMs = Math.max(requestTimeoutMinMs, Math.floor(leftMs / 2));
  return backoffMs(1 + unanswered, timeoutMs, Math.max(timeoutMs, extendedLeaseMaxMs));
}

/** Rounds up to whole seconds, the unit of leaseDurationSeconds. */
export function wholeSeconds(ms: number): number {
  return Math.max(1, Math.ceil(ms / 1000));
}
