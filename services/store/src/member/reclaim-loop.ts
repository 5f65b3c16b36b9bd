// Rewrites the files of the log without their swept and erased values. It works in steps
// between batches, so that neither writes nor reads wait for it.
import { AppError } from "@keelson/base";
import { DamageError } from "@keelson/ports";
import { isDiskFull } from "@keelson/replication";
import { logPurgeMs, reclaimCheckMs, reclaimLagPauseMs, stopPurgeStepsMax, sweepPauseMs } from "./limits.ts";
import { runScrubLoop } from "./scrub-loop.ts";
import { readInBackground } from "./scrub-loop.ts";
import type { StoreNode } from "./store-node.ts";

/** Runs until the member stops. */
export function runReclaimLoop(node: StoreNode): void {
  runScrubLoop(node);
  const { logMaintenance } = node.state;
  node.options.scope.run("reclaim", async (scope) => {
    try {
      for (let round = 1; !scope.stopped; round++) {
        while (!scope.stopped && mayWrite(node) && logMaintenance.reclaim()) await pause(node);
        if (round % (logPurgeMs / reclaimCheckMs) === 0) logMaintenance.purgeNext();
        await scope.sleep(reclaimCheckMs);
      }
    } catch (error) {
      if (!(error instanceof DamageError)) throw error; // the state has reported it
    }
  });
}

/** Returns the space of all swept values. Throws AppError `storage.defragment-failed` if the disk has no room for a copy. */
export async function purgeLog(node: StoreNode): Promise<void> {
  const { state, options } = node;
  const { logMaintenance } = state;
  const failure = (why: string): AppError => new AppError("storage.defragment-failed", `cannot defragment: ${why}`);
  logMaintenance.purge();
  for (let hasFlushed = false; logMaintenance.isPurging; await pause(node)) {
    if (options.scope.stopped) throw failure("the member is stopping");
    if (mayWrite(node) && logMaintenance.reclaim()) {
      hasFlushed = false;
      continue;
    }
    if (hasFlushed) throw failure("the disk has no space for a copy");
    // A file that had a damaged value is not rewritten until a check finds that value swept or restored.
    await readInBackground(node, state.scrub.suspects());
    // The files that have been replaced take their space until a commit.
    await state.flush().catch((error: unknown) => {
      throw isDiskFull(error) ? failure("the disk is full") : error;
    });
    hasFlushed = true;
  }
}

/** A member may stop right after an erasure, as that of a recording does. What is left after this, its next start does. */
export function purgeBeforeStop(node: StoreNode): void {
  const { logMaintenance } = node.state;
  for (let step = 0; step < stopPurgeStepsMax && logMaintenance.isPurging; step++)
    if (!mayWrite(node) || !logMaintenance.reclaim()) return;
}

function mayWrite({ options: { storage } }: StoreNode): boolean {
  return storage.isFull !== true && storage.pressure !== "critical";
}

/** While commits lag, the work slows down. It does not stop, or a store under constant load would grow without end. */
function pause({ options: { storage, scope } }: StoreNode): Promise<unknown> {
  return scope.sleep(storage.pressure === "high" ? reclaimLagPauseMs : sweepPauseMs);
}
