// Runs the quota controller in an API server.
import type { Scope } from "@keelson/ports";
import type { ApiServer } from "../server.ts";
import { QuotaController } from "./controller.ts";

export function quotaControllerOf({ cache, objects, kinds, world }: ApiServer): QuotaController {
  return new QuotaController({ cache, objects, kinds, clock: world.clock, logger: world.telemetry.logger });
}

export function runQuotaController(server: ApiServer, scope: Scope): Promise<void> {
  return quotaControllerOf(server).run(scope);
}
