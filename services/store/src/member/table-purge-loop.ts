// Removes erased values from the free pages of the database, by defragmenting it. Only the data formats that keep values
// in the tables need that.
import { AppError } from "@keelson/base";
import { reclaimCheckMs, tablePurgeRetryMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** Runs until the member stops. The next start repeats a purge that has not finished. */
export function runTablePurgeLoop({ state, erasures, options }: StoreNode): void {
  const { storage, telemetry } = options;
  options.scope.run("table-purge", async (scope) => {
    while (!scope.stopped) {
      const erased = erasures.finishedRevision;
      try {
        if (erased > 0 && erased > state.logMaintenance.tablesPurgedRevision) {
          await storage.defragment?.();
          state.logMaintenance.tablesPurged(erased);
        }
      } catch (error) {
        if (!(error instanceof AppError && error.code === "storage.defragment-failed")) throw error;
        telemetry.logger.log("warn", "erased values are still in free pages of the database", { cause: error });
        await scope.sleep(tablePurgeRetryMs);
      }
      await scope.sleep(reclaimCheckMs);
    }
  });
}
