// Waits for a server's caches and controllers.
import { setTimeout as sleep } from "node:timers/promises";

const waitMsMax = 60_000;
const pauseMsMax = 100;

export async function until(what: string, isDone: () => Promise<boolean> | boolean): Promise<void> {
  const deadlineMs = performance.now() + waitMsMax;
  for (let pauseMs = 1; !(await isDone()); pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting for ${what}`);
    await sleep(pauseMs);
  }
}
