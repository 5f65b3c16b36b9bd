// Releases reserved addresses that no Service uses. They leak when an API server crashes between reserving and storing,
// or while releasing.
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { allocationRepairMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { type IpRange, kubernetesIp } from "./ip-range.ts";
import type { ServiceAllocator } from "./service-allocator.ts";

export type RepairLoopParts = {
  readonly config: { readonly serviceIpRange: IpRange };
  readonly services: ServiceAllocator;
  readonly world: Pick<ApiserverWorld, "telemetry">;
};

/** Runs until the scope stops. Several servers may do this at once. */
export async function repairAllocations(parts: RepairLoopParts, scope: Scope): Promise<void> {
  let suspects: ReadonlySet<string> = new Set();
  for (;;) {
    await scope.sleep(allocationRepairMs);
    if (scope.stopped) return;
    try {
      suspects = await parts.services.repair(suspects, [kubernetesIp(parts.config.serviceIpRange)]);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      parts.world.telemetry.logger.log("warn", "failed to repair Service IP and node port allocations", {
        cause: messageOf(error),
      });
    }
  }
}
