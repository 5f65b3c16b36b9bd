// Records an Event for each repair of a store member. The store knows nothing of Kubernetes, so the API servers ask it. They
// give an Event the same name, and so only one of them creates it.
import { formatTime, type KubeObject } from "@keelson/api";
import { AppError, crc32c, utf8 } from "@keelson/base";
import type { EtcdClient, MemberRepair } from "@keelson/etcd-client";
import type { Scope } from "@keelson/ports";
import { ensure, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";

export type RepairEventParts = SystemWriteParts & {
  readonly store: Pick<EtcdClient, "repairs">;
  readonly world: Pick<ApiserverWorld, "telemetry">;
};

const askEveryMs = 15_000;
/** Less than the hour that an Event lasts, so that a restarted server does not record a repair again. */
const repairAgeMaxMs = 30 * 60_000;
const namespace = "kube-system";

const repaired: Readonly<Record<string, string>> = {
  value: "has fetched a damaged value from another member",
  log: "has repaired its write-ahead log",
  database: "has rebuilt its database",
  member: "had lost its data, and has returned as a new member",
};

/** Runs until the scope stops. */
export async function recordStoreRepairs(parts: RepairEventParts, scope: Scope): Promise<void> {
  const { store, world } = parts;
  let recorded = new Set<string>();
  for (await scope.sleep(askEveryMs); !scope.stopped; await scope.sleep(askEveryMs)) {
    try {
      const repairs = (await store.repairs?.()) ?? [];
      const events = repairs.filter(({ atMs }) => world.clock.wallMs() - atMs < repairAgeMaxMs).map(eventOf);
      for (const [name, event] of events)
        if (!recorded.has(name)) await ensure(parts, `/registry/events/${namespace}/${name}`, event);
      recorded = new Set(events.map(([name]) => name));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      world.telemetry.logger.log("warn", "failed to record a repair of the store", { cause: error });
    }
  }
}

function eventOf({ member, kind, cause, atMs }: MemberRepair): readonly [name: string, event: KubeObject] {
  const name = `store-repair.${atMs.toString(16)}${crc32c(utf8(`${member} ${kind}`)).toString(16)}`;
  const event = {
    apiVersion: "v1",
    kind: "Event",
    metadata: { namespace, name },
    involvedObject: { kind: "StoreMember", namespace, name: member },
    type: "Warning",
    reason: "StoreMemberRepaired",
    message: `The store member ${member} ${repaired[kind] ?? "has repaired itself"}: ${cause}`.slice(0, 1_024),
    source: { component: "keelson-store" },
    count: 1,
    firstTimestamp: formatTime(atMs),
    lastTimestamp: formatTime(atMs),
  };
  return [name, event];
}
