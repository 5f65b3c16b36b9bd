// The clock port. Elections, leases and deadlines use `monoMs` only; `wallMs` is for timestamps (object metadata, logs,
// certificates).

/** A pending timer. `cancel` is idempotent and safe after it fired. */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Monotonic milliseconds since an arbitrary start; may be fractional, never goes back. */
  monoMs(): number;
  /** Milliseconds since the Unix epoch; may jump either way. */
  wallMs(): number;
  /** Runs `callback` once, not before `delayMs` has passed on the monotonic clock. */
  after(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` after the current event loop turn and pending I/O. Long loops use it to yield. */
  soon(callback: () => void): void;
}
