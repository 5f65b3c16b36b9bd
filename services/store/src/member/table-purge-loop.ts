// Defragments a database that was converted from an old data format. Its free pages still have the values, where no erasure
// would reach them, and they count against the quota.
import { AppError } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { tablePurgeRetryMs } from "./limits.ts";
import type { StoreNode, StoreNodeOptions } from "./store-node.ts";

/** Call it before the member serves. A failure is logged, and left to `runTablePurgeLoop`. */
export async function purgeTables(
  { logMaintenance }: StoreState,
  { storage, telemetry }: Pick<StoreNodeOptions, "storage" | "telemetry">,
): Promise<void> {
  if (!logMaintenance.hasValuesInFreePages) return;
  try {
    await storage.defragment?.();
    logMaintenance.defragmented();
  } catch (error) {
    if (!(error instanceof AppError && error.code === "storage.defragment-failed")) throw error;
    telemetry.logger.log("warn", "the free pages of the database still have values of its old format", {
      cause: error,
    });
  }
}

/** Repeats a purge that has failed, until it succeeds. */
export function runTablePurgeLoop({ state, options }: StoreNode): void {
  options.scope.run("table-purge", async (scope) => {
    while (state.logMaintenance.hasValuesInFreePages) {
      await scope.sleep(tablePurgeRetryMs);
      if (scope.stopped) return;
      await purgeTables(state, options);
    }
  });
}
