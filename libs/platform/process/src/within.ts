// Timeouts and cancellation for promises that may never settle.
import type { Clock, Scope } from "@keelson/ports";

/** The result of `work`, or a rejection with `late()` after the timeout. The work itself is not stopped. */
export async function within<T>(work: Promise<T>, clock: Clock, limitMs: number, late: () => Error): Promise<T> {
  const limit = Promise.withResolvers<never>();
  const timer = clock.after(limitMs, () => limit.reject(late()));
  return await Promise.race([work, limit.promise]).finally(() => timer.cancel());
}

/** Resolves with `work`, or when the scope stops. */
export function untilStopped(scope: Scope, work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const forget = scope.onStop(resolve);
    work.then(resolve, reject).finally(forget);
  });
}
