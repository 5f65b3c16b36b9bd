// Waits for a call that may never end, without failing it.
import type { Clock } from "@keelson/ports";

/** Resolves with true when `work` has succeeded or failed, or with false after `limitMs`. */
export function settlesWithin(work: Promise<unknown>, clock: Clock, limitMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.after(limitMs, () => resolve(false));
    const settled = (): void => {
      timer.cancel();
      resolve(true);
    };
    work.then(settled, settled);
  });
}
