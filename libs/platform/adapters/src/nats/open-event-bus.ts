// The event bus as the flags of a service describe it.
import { AppError } from "@keelson/base";
import type { EventBus } from "@keelson/ports";
import type { EventLogAccess } from "@keelson/process";
import { type AccessWorld, natsOptionsOf } from "./access.ts";
import { createNatsEventBus } from "./event-bus.ts";

export type EventLogFlags = EventLogAccess;

/** One token that is also valid in a stream's name. `ev` and `evctl` begin the subjects of a log without a prefix. */
const validPrefix = /^(?!(ev|evctl)$)[a-z0-9][a-z0-9_-]{0,62}$/;

/** Undefined without servers. `service` is the name that the servers see. Throws like `natsOptionsOf`. */
export function openEventBus(world: AccessWorld, flags: EventLogFlags, service: string): EventBus | undefined {
  const { servers, prefix } = flags;
  if (servers.length === 0) return undefined;
  if (prefix !== undefined && !validPrefix.test(prefix))
    throw new AppError(
      "bus.bad-settings",
      "--event-log-prefix must be up to 63 lower-case letters, digits, - and _, and neither ev nor evctl",
    );
  return createNatsEventBus({ ...natsOptionsOf(world, flags, service), prefix });
}
