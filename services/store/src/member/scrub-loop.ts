// Reads a member's index and value log over and over, so that damage is found while other members still have sound copies.
// Requests go first: it pauses after each step, and takes only a few steps in each round, and fewer under load.
import { AppError } from "@keelson/base";
import type { Steps } from "@keelson/mvcc";
import { DamageError } from "@keelson/ports";
import {
  scrubBusyEntries,
  scrubRoundMs,
  scrubStepsPerRound,
  scrubStepsWhileBusy,
  scrubSuspectsMs,
  sweepPauseMs,
} from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** Runs until the member stops, or until it finds more damage than single values. */
export function runScrubLoop(node: StoreNode): void {
  const { state, options } = node;
  const { scrub } = state;
  const { metrics, logger } = options.telemetry;
  const passes = metrics.counter("keelson_store_scrubs_total", "Complete checks of the index, or of the value log.");
  const parts = (["index", "log"] as const).map((part) => ({ part, steps: scrub[part]() }));
  let appliedBefore = Infinity;
  const round = async (): Promise<void> => {
    const stepsMax = state.appliedIndex - appliedBefore > scrubBusyEntries ? scrubStepsWhileBusy : scrubStepsPerRound;
    appliedBefore = state.appliedIndex;
    await readInBackground(node, scrub.presence());
    for (const pass of parts) {
      if (!(await readInBackground(node, pass.steps, stepsMax))) continue;
      passes.add(1, { part: pass.part });
      pass.steps = scrub[pass.part]();
    }
  };
  options.scope.run("scrub", async (scope) => {
    for (let tick = 0; !scope.stopped && !state.isBroken; tick++) {
      try {
        await readInBackground(node, scrub.suspects());
        if (tick % (scrubRoundMs / scrubSuspectsMs) === 1) await round();
      } catch (error) {
        if (error instanceof DamageError) return; // the state has reported it
        if (!(error instanceof AppError && error.retryable)) throw error;
        logger.log("warn", "the scrub could not read a file", { cause: error });
      }
      await scope.sleep(scrubSuspectsMs);
    }
  });
}

/** Takes steps that only read, with a pause after each. Returns whether the last step was among them. */
export async function readInBackground({ options }: StoreNode, steps: Steps, stepsMax = Infinity): Promise<boolean> {
  const { scope, valueRepairs } = options;
  const isLast = (): boolean => steps.next().done === true;
  for (let step = 0; step < stepsMax && !scope.stopped; step++) {
    if (valueRepairs?.tolerating(isLast) ?? isLast()) return true;
    await scope.sleep(sweepPauseMs);
  }
  return false;
}
