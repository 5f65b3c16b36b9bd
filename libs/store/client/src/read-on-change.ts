// Follows the keys of a lock or election. Every decision comes from a linearizable read, and a watch only says when to read
// again. So a compaction, a broken watch or a stalled member can delay a decision, but cannot make it wrong.
import type { Init } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient } from "./connection.ts";
import type { KeyRange } from "./entries.ts";
import { recheckMs } from "./limits.ts";

/** Runs a read-only transaction. It waits through any outage, until the signal aborts or the client is closed. */
export async function readThroughOutage(
  connection: Connection,
  request: Init<etcdserverpb.TxnRequest>,
  { signal }: CallOptions,
): Promise<etcdserverpb.TxnResponse> {
  for (;;) {
    try {
      return await connection.repeat(etcdserverpb.KV.Txn, request, { signal, firstAttemptMs: recheckMs });
    } catch (error) {
      // A transient error comes only after many attempts with backoff.
      if (!isTransient(error) || signal?.aborted === true) throw error;
    }
  }
}

/** Resolves when it is time to read again: the range has changed after `revision`, it may have, or the signal has aborted. */
export async function untilChanged(
  connection: Connection,
  range: KeyRange,
  { revision, signal }: CallOptions & { readonly revision: number },
): Promise<void> {
  const scope = connection.scope("until-changed", signal);
  const stop = (): void => void scope.stop();
  const timer = connection.clock.after(recheckMs, stop);
  try {
    await connection.watch({ ...range, startRevision: revision + 1 }, { events: stop }, scope);
  } finally {
    timer.cancel();
    stop();
  }
}
