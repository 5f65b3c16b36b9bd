// Locks, by the protocol of Go's go.etcd.io/etcd/client/v3/concurrency: each contender creates the key NAME/LEASE-ID under its
// lease, and the key with the lowest create revision holds the lock. That revision is the fencing token.
// By default each attempt has a lease of its own, and ends by revoking it. So two attempts of one client exclude each other, and
// a delayed request cannot bring a key back. shared-lease.ts gives the same for a lease of the caller.
import { AppError, checkOptions, emptyBytes, type Init, messageOf, must, utf8 } from "@keelson/base";
import { settlesWithin } from "@keelson/etcd-client";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient, onAbort } from "./connection.ts";
import { type Data, type KeyRange, keysWithPrefix, toBytes } from "./entries.ts";
import type { Guard } from "./key-values.ts";
import { isLeaseNotFound } from "./lease-requests.ts";
import { type Lease, type LeaseOptions, RenewedLease } from "./lease.ts";
import { retryPauseMs, withdrawalMs } from "./limits.ts";
import { rules } from "./options.ts";
import { readThroughOutage, untilChanged } from "./read-on-change.ts";
import { SharedLease } from "./shared-lease.ts";
import { headerRevision, toCompare, toRequestOp } from "./transaction.ts";

export type LockOptions = LeaseOptions & {
  /** Uses this lease instead of a new one. The lock ends with it, but a release leaves it alone. It excludes `ttlSeconds`. */
  readonly lease?: Lease;
};

export interface Lock extends AsyncDisposable {
  /** The fencing token. Every later holder has a higher one. */
  readonly token: number;
  /** Makes a write or a transaction conditional on this lock. */
  readonly guard: Guard;
  /** The ID of the lock's lease, for keys that are to be deleted with that lease. */
  readonly lease: bigint;
  /** Aborts with `store.lease-lost` when the lock is lost or released. */
  readonly signal: AbortSignal;
  /** Passes the lock on. It also succeeds if the lock was lost. If it fails, the lock still ends: with its TTL, or under a shared lease when the store responds again. */
  release(options?: CallOptions): Promise<void>;
}

/** One attempt's use of a lease. `abandon` and `revoke` end the attempt, and remove its key. */
type AttemptLease = Pick<RenewedLease, "id" | "signal" | "abandon" | "revoke"> & Partial<Pick<SharedLease, "settled">>;

/** A contender's place in the queue. */
type Claim = { readonly guard: Guard; readonly lease: AttemptLease };

type Contender = {
  readonly name: string;
  readonly value: Data;
  /** Gives up at once unless the queue is empty. */
  readonly onlyIfFree?: boolean;
};

const { SortOrder, SortTarget } = etcdserverpb;

/** Returns the keys of all contenders for a lock or election. */
export function queueOf(name: string): KeyRange {
  if (typeof name !== "string" || name === "")
    throw new TypeError("the name of a lock or election must be a non-empty string");
  return keysWithPrefix(`${name}/`);
}

/** Joins the queue with this value, and resolves at its head. */
export async function acquire(connection: Connection, contender: Contender, options?: LockOptions): Promise<Lock> {
  return must(await contend(connection, contender, options), "a contender that waits gets its turn");
}

/** Returns undefined only for a contender with `onlyIfFree`. */
export async function contend(
  connection: Connection,
  { name, value, onlyIfFree = false }: Contender,
  options: LockOptions = {},
): Promise<Lock | undefined> {
  const queue = queueOf(name);
  const bytes = toBytes(value);
  const { lease, key } = await beginAttempt(connection, name, options);
  const unsubscribe = onAbort(options.signal, () => lease.abandon("the wait was aborted"));
  try {
    const absent = onlyIfFree ? queue : { key: utf8(key), rangeEnd: emptyBytes };
    const guard = await enqueue(connection, lease, { key, value: bytes, absent });
    if (guard === undefined) {
      await withdraw(connection, lease);
      return undefined;
    }
    const revision = await waitForTurn(connection, { guard, lease }, queue);
    lease.signal.throwIfAborted();
    watchForLoss(connection, { guard, lease }, revision).catch((error: unknown) => lease.abandon(messageOf(error)));
    return {
      token: guard.createRevision,
      guard,
      lease: lease.id,
      signal: lease.signal,
      release: async (how) => {
        checkOptions("release", how, rules.signalOnly);
        await lease.revoke({ signal: how?.signal });
      },
      [Symbol.asyncDispose]: () => lease.revoke(),
    };
  } catch (error) {
    await withdraw(connection, lease);
    options.signal?.throwIfAborted();
    throw error;
  } finally {
    unsubscribe();
  }
}

async function beginAttempt(
  connection: Connection,
  name: string,
  options: LockOptions,
): Promise<{ readonly lease: AttemptLease; readonly key: string }> {
  checkOptions("a lock or election", options, rules.lock);
  const { lease: shared, ...own } = options;
  if (shared === undefined) {
    const lease = await RenewedLease.grant(connection, own);
    return { lease, key: `${name}/${lease.id.toString(16)}` };
  }
  if (own.ttlSeconds !== undefined)
    throw new TypeError("a lock with a lease has that lease's TTL: leave ttlSeconds out");
  connection.requireOpen(own.signal);
  const lease = new SharedLease(connection, { name, lease: shared });
  return { lease, key: lease.key };
}

/**
 * Creates the contender's key if no key of `absent` exists. Returns undefined if that leaves it without one. Nobody else
 * writes that key, so the request is repeated for as long as the lease is held.
 */
async function enqueue(
  connection: Connection,
  lease: AttemptLease,
  { key, value, absent }: { readonly key: string; readonly value: Data; readonly absent: KeyRange },
): Promise<Guard | undefined> {
  const read = toRequestOp({ get: key });
  const request = {
    compare: [{ ...toCompare({ key, createRevision: 0 }), ...absent }],
    success: [toRequestOp({ put: key, value, lease: lease.id }), read],
    failure: [read],
  };
  for (let attempts = 1; ; attempts++) {
    try {
      const { responses } = await connection.transact(request, { signal: lease.signal });
      if (attempts === 1) lease.settled?.();
      const created = responses.at(-1)?.responseRange?.kvs[0];
      return created && { key, createRevision: created.createRevision };
    } catch (error) {
      const isUncertain = error instanceof AppError && error.code === "store.uncertain";
      if (attempts === 1 && !isUncertain && !isTransient(error)) lease.settled?.();
      if (isLeaseNotFound(error)) lease.abandon("its lease has expired or was revoked");
      lease.signal.throwIfAborted();
      if (!isUncertain && !isTransient(error)) throw error;
      await new Promise<void>((resolve) => void connection.clock.after(retryPauseMs, resolve));
    }
  }
}

/**
 * Returns a revision at which the claim's key exists and no older one does. Each contender watches only its predecessor, so a
 * release wakes one of them.
 */
async function waitForTurn(connection: Connection, claim: Claim, queue: KeyRange): Promise<number> {
  const newestOlderKey = {
    ...queue,
    maxCreateRevision: claim.guard.createRevision - 1,
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.DESCEND,
    limit: 1,
  };
  for (;;) {
    const response = await readWhileClaimed(connection, claim, [{ requestRange: newestOlderKey }]);
    const revision = headerRevision(response);
    const predecessor = response.responses[0]?.responseRange?.kvs[0];
    if (predecessor === undefined) return revision;
    await untilChanged(
      connection,
      { key: predecessor.key, rangeEnd: emptyBytes },
      { revision, signal: claim.lease.signal },
    );
  }
}

/** Rejects when the lock has ended. Renewals alone would not show that someone has deleted its key. */
async function watchForLoss(connection: Connection, claim: Claim, heldAtRevision: number): Promise<never> {
  const ownKey = { key: utf8(claim.guard.key), rangeEnd: emptyBytes };
  let revision = heldAtRevision;
  for (;;) {
    await untilChanged(connection, ownKey, { revision, signal: claim.lease.signal });
    revision = headerRevision(await readWhileClaimed(connection, claim, []));
  }
}

/** Throws `store.lease-lost` if the claim's key is gone. */
async function readWhileClaimed(
  connection: Connection,
  { guard, lease }: Claim,
  reads: readonly Init<etcdserverpb.RequestOp>[],
): Promise<etcdserverpb.TxnResponse> {
  const { signal } = lease;
  const response = await readThroughOutage(connection, { compare: [toCompare(guard)], success: reads }, { signal });
  if (!response.succeeded) lease.abandon(`its key ${guard.key} was deleted`);
  signal.throwIfAborted();
  return response;
}

/** Leaves the queue. If the store cannot be reached, the key is removed later. */
async function withdraw(connection: Connection, lease: AttemptLease): Promise<void> {
  await settlesWithin(lease.revoke(), connection.clock, withdrawalMs);
}
