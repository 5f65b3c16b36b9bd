// Runs the work of a commit on the event loop, in slices. They are short while requests are few, so that none waits long. Under
// load a slice lasts as long as the requests before it, or commits would fall ever further behind.
import { setImmediate } from "node:timers/promises";
import { sliceMsMax, sliceMsMin } from "./limits.ts";

export async function inSteps<Result>(steps: Generator<void, Result>): Promise<Result> {
  let endMs = performance.now() + sliceMsMin;
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    const pausedMs = performance.now();
    if (pausedMs < endMs) continue;
    await setImmediate();
    const resumedMs = performance.now();
    endMs = resumedMs + Math.min(Math.max(resumedMs - pausedMs, sliceMsMin), sliceMsMax);
  }
}
