// Follows the keys of a lock or election. Every decision comes from a linearizable read, and a watch only says when to read
// again. So a compaction, a broken watch or a stalled member can delay a decision, but cannot make it wrong.
import type { Init } from "@keelson/base";
import type { OwnedScope } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, throughOutage } from "./connection.ts";
import type { KeyRange } from "./entries.ts";
import { recheckMs } from "./limits.ts";

/** Runs a read-only transaction. It waits through any outage, until the signal aborts or the client is closed. */
export function readThroughOutage(
  connection: Connection,
  request: Init<etcdserverpb.TxnRequest>,
  { signal }: CallOptions,
): Promise<etcdserverpb.TxnResponse> {
  const options = { signal, firstAttemptMs: recheckMs };
  return throughOutage(() => connection.repeat(etcdserverpb.KV.Txn, request, options), signal);
}

/** Resolves when it is time to read again: the range has changed after `revision`, it may have, or the signal has aborted. */
export async function untilChanged(
  connection: Connection,
  range: KeyRange,
  { revision, signal }: CallOptions & { readonly revision: number },
): Promise<void> {
  const scope = connection.scope("until-changed", signal);
  const timer = connection.clock.after(recheckMs, () => void scope.stop());
  await untilFirstEvent(connection, { ...range, startRevision: revision + 1 }, scope).finally(() => timer.cancel());
}

/** Watches until an event comes, the start revision is compacted, or the scope stops. Then it stops the scope. */
export async function untilFirstEvent(
  connection: Connection,
  watched: KeyRange & { readonly startRevision: number },
  scope: OwnedScope,
): Promise<void> {
  try {
    for await (const { events } of connection.watchBatches(watched, scope)) if (events.length > 0) return;
  } finally {
    await scope.stop();
  }
}
