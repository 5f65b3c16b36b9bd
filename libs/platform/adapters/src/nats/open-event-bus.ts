// The event bus as the flags of a service describe it.
import type { EventBus, Telemetry } from "@keelson/ports";
import { createNatsEventBus } from "./event-bus.ts";

export type EventLogFlags = {
  readonly servers: readonly string[];
  readonly caFile: string | undefined;
  readonly seedFile: string | undefined;
};

type World = { readonly telemetry: Pick<Telemetry, "logger">; readFile(path: string): string };

/** Undefined without servers. `service` is the name that the servers see. */
export function openEventBus(
  world: World,
  { servers, caFile, seedFile }: EventLogFlags,
  service: string,
): EventBus | undefined {
  if (servers.length === 0) return undefined;
  return createNatsEventBus({
    servers,
    service,
    credentials: seedFile === undefined ? { kind: "none" } : { kind: "nkey", seed: world.readFile(seedFile).trim() },
    tls: caFile === undefined ? undefined : caReader(caFile, world),
    logger: world.telemetry.logger,
  });
}

/**
 * Read again for each connection, since the CA bundle may change at run time. Throws AppError `file.unreadable` if the
 * first read fails.
 */
function caReader(caFile: string, world: Pick<World, "readFile">): { readonly caFile: string } {
  world.readFile(caFile);
  return { caFile };
}
