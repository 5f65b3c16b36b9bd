// The latest writes to etcd, as an import has seen them. A switch uses them to find a writer that was not stopped: one
// that writes every ten seconds, as an idle kube-apiserver does, is rarely caught in the moment of the switch itself.
import { Deque } from "@keelson/base";
import { namedKeysMax, recentWritesMax } from "./limits.ts";
import { type ImportSource, quoteKey, type SourceRevision } from "./source.ts";

export type Write = {
  readonly revision: number;
  /** When the import saw it, on the monotonic clock. That is never before etcd took it. */
  readonly seenMs: number;
  /** Its first key, quoted. */
  readonly key: string;
};

export class RecentWrites {
  readonly #source: Pick<ImportSource, "leases">;
  readonly #writes = new Deque<Write & { readonly emptiedLease: bigint }>();
  #completeSinceMs = Number.POSITIVE_INFINITY;

  constructor(source: Pick<ImportSource, "leases">) {
    this.#source = source;
  }

  /** Every write after this time is recorded. Nothing is known about the time before. */
  get completeSinceMs(): number {
    return this.#completeSinceMs;
  }

  /** Call it when the snapshot is loaded, since its writes have no times. */
  begin(nowMs: number): void {
    this.#completeSinceMs = nowMs;
  }

  record(change: SourceRevision, nowMs: number): void {
    const key = quoteKey(change.events[0]?.kv?.key ?? new Uint8Array());
    this.#writes.pushBack({ revision: change.revision, seenMs: nowMs, key, emptiedLease: emptiedLeaseOf(change) });
    if (this.#writes.size > recentWritesMax) this.#completeSinceMs = this.#writes.popFront()?.seenMs ?? nowMs;
  }

  /** The matching writes, oldest first. The end of a lease is left out, because nobody can stop that. */
  async select(matches: (write: Write) => boolean): Promise<readonly Write[]> {
    const writes = [...this.#writes].filter(matches);
    const leases = await this.#source.leases(writes.map(({ emptiedLease }) => emptiedLease).filter((id) => id !== 0n));
    const existing = new Set(leases.map(({ id }) => id));
    return writes.filter(({ emptiedLease }) => emptiedLease === 0n || existing.has(emptiedLease));
  }
}

/** If the revision only deletes keys of one lease, its ID, and otherwise 0. It is that lease's end if the lease is gone. */
export function emptiedLeaseOf({ events }: SourceRevision): bigint {
  const lease = events[0]?.prevKv?.lease ?? 0n;
  return events.every(({ kv, prevKv }) => kv?.version === 0 && prevKv?.lease === lease) ? lease : 0n;
}

/** Lists the keys for a message, the latest first. */
export function nameKeys(writes: readonly Write[]): string {
  const keys = [...new Set(writes.map(({ key }) => key).toReversed())];
  const more = keys.length > namedKeysMax ? ` and ${keys.length - namedKeysMax} more` : "";
  return keys.slice(0, namedKeysMax).join(", ") + more;
}
