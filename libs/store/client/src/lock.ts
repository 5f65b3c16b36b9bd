// Locks, by the protocol of Go's go.etcd.io/etcd/client/v3/concurrency: each contender creates the key NAME/LEASE-ID under its
// lease, and the key with the lowest create revision holds the lock. That revision is the fencing token.
// Each attempt has a lease of its own, and ends by revoking it. So two attempts of one client exclude each other, and a
// delayed request cannot bring a key back.
import { AppError, emptyBytes, type Init, messageOf, must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient, onAbort } from "./connection.ts";
import { type Data, type KeyRange, keysWithPrefix, toBytes } from "./entries.ts";
import type { Guard } from "./key-values.ts";
import { isLeaseNotFound } from "./lease-requests.ts";
import { type LeaseOptions, RenewedLease } from "./lease.ts";
import { retryPauseMs, withdrawalMs } from "./limits.ts";
import { readThroughOutage, untilChanged } from "./read-on-change.ts";
import { headerRevision, toCompare, toRequestOp } from "./transaction.ts";

export interface Lock extends AsyncDisposable {
  /** The fencing token. Every later holder has a higher one. */
  readonly token: number;
  /** Makes a write or a transaction conditional on this lock. */
  readonly guard: Guard;
  /** The ID of the lock's lease, for keys that are to be deleted with it. */
  readonly lease: bigint;
  /** Aborts with `store.lease-lost` when the lock is lost or released. */
  readonly signal: AbortSignal;
  /** Passes the lock on. It also succeeds if the lock was lost. If it fails, the lock ends with its TTL. */
  release(options?: CallOptions): Promise<void>;
}

/** A contender's place in the queue. */
type Claim = { readonly guard: Guard; readonly lease: RenewedLease };

const { SortOrder, SortTarget } = etcdserverpb;

/** Returns the keys of all contenders for a lock or election. */
export function queueOf(name: string): KeyRange {
  if (typeof name !== "string" || name === "")
    throw new TypeError("the name of a lock or election must be a non-empty string");
  return keysWithPrefix(`${name}/`);
}

/** Joins the queue with this value, and resolves at its head. */
export async function acquire(
  connection: Connection,
  { name, value }: { readonly name: string; readonly value: Data },
  options: LeaseOptions = {},
): Promise<Lock> {
  const queue = queueOf(name);
  const bytes = toBytes(value);
  const lease = await RenewedLease.grant(connection, options);
  const unsubscribe = onAbort(options.signal, () => lease.abandon("the wait was aborted"));
  try {
    const guard = await enqueue(connection, lease, { key: `${name}/${lease.id.toString(16)}`, value: bytes });
    const revision = await waitForTurn(connection, { guard, lease }, queue);
    lease.signal.throwIfAborted();
    watchForLoss(connection, { guard, lease }, revision).catch((error: unknown) => lease.abandon(messageOf(error)));
    return {
      token: guard.createRevision,
      guard,
      lease: lease.id,
      signal: lease.signal,
      release: (how) => lease.revoke(how),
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

/** Creates the contender's key. Nobody else writes that key, so the request is repeated for as long as the lease is held. */
async function enqueue(
  connection: Connection,
  lease: RenewedLease,
  { key, value }: { readonly key: string; readonly value: Data },
): Promise<Guard> {
  const read = toRequestOp({ get: key });
  const request = {
    compare: [toCompare({ key, createRevision: 0 })],
    success: [toRequestOp({ put: key, value, lease: lease.id }), read],
    failure: [read],
  };
  for (;;) {
    try {
      const { responses } = await connection.transact(request, { signal: lease.signal });
      const { createRevision } = must(responses.at(-1)?.responseRange?.kvs[0], "both branches read an existing key");
      return { key, createRevision };
    } catch (error) {
      if (isLeaseNotFound(error)) lease.abandon("it has expired or was revoked");
      lease.signal.throwIfAborted();
      const isUncertain = error instanceof AppError && error.code === "store.uncertain";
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

/** Leaves the queue. If the store cannot be reached, the key expires with its lease. */
function withdraw(connection: Connection, lease: RenewedLease): Promise<void> {
  return new Promise((resolve) => {
    const timer = connection.clock.after(withdrawalMs, resolve);
    const stopWaiting = (): void => {
      timer.cancel();
      resolve();
    };
    lease.revoke().then(stopWaiting, stopWaiting);
  });
}
