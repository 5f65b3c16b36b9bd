// Leases as replicated state. Deadlines are in cluster time and change only through applied entries, so they survive a
// leader change. A table ordered by key holds the attached keys. This file only keeps the records: the transaction
// deletes a revoked lease's keys.
import { assert, emptyBytes, keyAfter } from "@keelson/base";
import type { LeaseChange, Tables } from "@keelson/mvcc";
import { storepb } from "@keelson/wire";
import TinyQueue from "tinyqueue";
import type { LeaseInfo, LeaseKeysPage, LeaseView } from "./contract.ts";

export class LeaseStore implements LeaseView {
  readonly #tables: Tables;
  readonly #leases = new Map<bigint, LeaseInfo>();
  /** Holds every lease, and earlier versions that renewals have superseded. */
  #queue = new TinyQueue<LeaseInfo>([], byDeadline);

  constructor(tables: Tables) {
    this.#tables = tables;
    for (const { value } of tables.leases.range(emptyBytes, undefined))
      this.#remember(leaseOfRow(storepb.LeaseRow.decode(value)));
  }

  get count(): number {
    return this.#leases.size;
  }

  get(id: bigint): LeaseInfo | undefined {
    return this.#leases.get(id);
  }

  /** In no particular order. */
  all(): readonly LeaseInfo[] {
    return [...this.#leases.values()];
  }

  list(): readonly LeaseInfo[] {
    return [...this.#leases.values()].sort(byDeadline);
  }

  keys(id: bigint, { after, limit }: LeaseKeysPage = {}): readonly Uint8Array[] {
    const from = after === undefined ? encodeId(id) : keyAfter(attachmentKey(id, after));
    const options = { keysOnly: true, limit: limit ?? Number.POSITIVE_INFINITY };
    const keys: Uint8Array[] = [];
    for (const { key } of this.#tables.leaseKeys.range(from, encodeId(id + 1n), options)) keys.push(key.subarray(8));
    return keys;
  }

  due(clusterTimeMs: number, limit: number): readonly LeaseInfo[] {
    const found: LeaseInfo[] = [];
    while (found.length < limit) {
      const next = this.#earliest();
      if (next === undefined || next.deadlineMs > clusterTimeMs) break;
      this.#queue.pop();
      found.push(next);
    }
    for (const lease of found) this.#queue.push(lease);
    return found;
  }

  get nextDeadlineMs(): number | undefined {
    return this.#earliest()?.deadlineMs;
  }

  /** Sets or replaces a lease. */
  put(lease: LeaseInfo): void {
    assert(lease.id > 0n, "lease ids are positive");
    this.#tables.leases.put(encodeId(lease.id), encodeLease(lease));
    this.#remember(lease);
  }

  remove(id: bigint): void {
    this.#tables.leases.delete(encodeId(id));
    this.#leases.delete(id);
  }

  /** Updates the attachments after a transaction changed the leases of keys. */
  reattach(changes: readonly LeaseChange[]): void {
    for (const { key, from, to } of changes) {
      if (from !== 0n) this.#tables.leaseKeys.delete(attachmentKey(from, key));
      if (to !== 0n) this.#tables.leaseKeys.put(attachmentKey(to, key), present);
    }
  }

  #remember(lease: LeaseInfo): void {
    this.#leases.set(lease.id, lease);
    this.#queue.push(lease);
    if (this.#queue.length <= 2 * this.#leases.size + 1024) return;
    this.#queue = new TinyQueue<LeaseInfo>([], byDeadline);
    for (const current of this.#leases.values()) this.#queue.push(current);
  }

  /** The lease with the earliest deadline. */
  #earliest(): LeaseInfo | undefined {
    for (;;) {
      const top = this.#queue.peek();
      if (top === undefined || this.#leases.get(top.id) === top) return top;
      this.#queue.pop();
    }
  }
}

/** A row with a value, because some storages cannot tell an empty value from none. */
const present = new Uint8Array([1]);

export function encodeLease(lease: LeaseInfo): Uint8Array {
  return storepb.LeaseRow.encode(leaseRowOf(lease));
}

export function leaseRowOf({ id, grantedTtlSeconds, deadlineMs }: LeaseInfo): storepb.LeaseRow {
  return { id, ttlSeconds: grantedTtlSeconds, deadlineMs };
}

export function leaseOfRow({ id, ttlSeconds, deadlineMs }: storepb.LeaseRow): LeaseInfo {
  return { id, grantedTtlSeconds: ttlSeconds, deadlineMs };
}

/** The row key that attaches `key` to the lease. */
function attachmentKey(id: bigint, key: Uint8Array): Uint8Array {
  const out = new Uint8Array(8 + key.length);
  out.set(encodeId(id));
  out.set(key, 8);
  return out;
}

/** A lease or member ID as a row key. */
export function encodeId(id: bigint): Uint8Array {
  const out = new Uint8Array(8);
  new DataView(out.buffer).setBigUint64(0, BigInt.asUintN(64, id));
  return out;
}

function byDeadline(a: LeaseInfo, b: LeaseInfo): number {
  return a.deadlineMs - b.deadlineMs || (a.id < b.id ? -1 : Number(a.id > b.id));
}
