// Releases reserved addresses that no Service uses. They leak when an API server crashes between reserving and storing,
// or while releasing.
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { kubernetesIp } from "../bootstrap/system-objects.ts";
import { allocationRepairMs } from "../limits.ts";
import type { ApiServer } from "../server.ts";

/** Runs until the scope stops. Several servers may do this at once. */
export async function repairAllocations(server: ApiServer, scope: Scope): Promise<void> {
  let suspects: ReadonlySet<string> = new Set();
  for (;;) {
    await scope.sleep(allocationRepairMs);
    if (scope.stopped) return;
    try {
      suspects = await server.services.repair(suspects, [kubernetesIp(server)]);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      server.world.telemetry.logger.log("warn", "failed to repair Service IP and node port allocations", {
        cause: messageOf(error),
      });
    }
  }
}
