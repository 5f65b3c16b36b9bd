// Runs the quota controller in an API server.
import type { Scope } from "@keelson/ports";
import type { KindTable } from "@keelson/api";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import { QuotaController } from "./controller.ts";

export type QuotaControllerParts = {
  readonly cache: WatchCache;
  readonly kinds: () => KindTable;
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

export function quotaControllerOf({ cache, objects, kinds, world }: QuotaControllerParts): QuotaController {
  return new QuotaController({ cache, objects, kinds, clock: world.clock, logger: world.telemetry.logger });
}

export function runQuotaController(parts: QuotaControllerParts, scope: Scope): Promise<void> {
  return quotaControllerOf(parts).run(scope);
}
