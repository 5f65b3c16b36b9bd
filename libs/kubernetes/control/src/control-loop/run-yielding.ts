// Runs a plan that pauses, and gives the event loop a turn at each pause.
import type { Yielding } from "@keelson/api";
import type { Clock } from "@keelson/ports";

/** Returns the result itself if the work never pauses. */
export function runYielding<T>(work: Yielding<T>, clock: Pick<Clock, "soon">): T | Promise<T> {
  const first = work.next();
  return first.done === true ? first.value : resume(work, clock);
}

async function resume<T>(work: Yielding<T>, clock: Pick<Clock, "soon">): Promise<T> {
  for (;;) {
    await new Promise<void>((resolve) => clock.soon(resolve));
    const next = work.next();
    if (next.done === true) return next.value;
  }
}
