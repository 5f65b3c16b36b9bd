// What the lock and election recipes share: claims (leased keys under a name), queuing by create revision, and leases
// that last as long as a call.
import { AppError, concatBytes, type Init, prefixEnd, utf8 } from "@keelson/base";
import type { RangeAnswer } from "@keelson/etcd";
import { RpcError, rpcStatus, type RpcCallContext, unary } from "@keelson/ports";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { messageOf, valueOf } from "./outcome.ts";
import { createLeaseId } from "./lease.ts";

const { CompareResult, CompareTarget, RangeRequest, SortOrder, SortTarget } = etcdserverpb;

/** The TTL of a lease granted for one call, and its renewal interval. */
const callLeaseSeconds = 60;
const callLeaseRenewMs = 20_000;
/** A longer queue is read as background work, one waiter in each turn of the event loop. */
const claimsAtOnceMax = 32;

export type Claim = {
  readonly key: Uint8Array;
  readonly lease: bigint;
  /** Creation revision of the claim: its place in the queue. */
  readonly revision: number;
  /** Revision of the store when the claim was made or found. */
  readonly seenAt: number;
  /** Value the key had, when it was there already. */
  readonly existing: mvccpb.KeyValue | undefined;
};

type Claimant = {
  readonly name: Uint8Array;
  /** With 0, the claim gets a lease that is renewed for as long as the call waits. */
  readonly lease: bigint;
  readonly value?: Uint8Array;
  /** Runs before the wait. */
  readonly onClaimed?: (own: Claim) => Promise<void>;
};

/** All claims on `name`, as a request's range. */
export function claimRange(name: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = concatBytes([name, utf8("/")]);
  return { key, rangeEnd: prefixEnd(key) };
}

/** Claims a name and waits until the claim is the oldest. Resolves with undefined if its key was deleted meanwhile. */
export function acquire(node: StoreNode, claimant: Claimant, context: RpcCallContext): Promise<Claim | undefined> {
  return withLease(node, claimant.lease, async (lease) => {
    const own = await claim(node, { ...claimant, lease });
    try {
      await claimant.onClaimed?.(own);
      await waitForTurn(node, claimant.name, { revision: own.revision, isOwnLease: claimant.lease === 0n }, context);
    } catch (error) {
      await release(node, own.key);
      throw error;
    }
    return readOne(node, { key: own.key })?.createRevision === own.revision ? own : undefined;
  });
}

/** Creates the caller's key under `name`, or returns the existing one. */
async function claim(node: StoreNode, { name, lease, value }: Claimant): Promise<Claim> {
  const key = concatBytes([claimRange(name).key, utf8(lease.toString(16))]);
  const success = [{ requestPut: { key, value, lease } }];
  const result = await node.proposeGrowth({ txn: { compare: createdAt(key, 0), success } });
  const existing = messageOf("txn", result).succeeded === true ? undefined : readAt(node, key, result.revision);
  return { key, lease, revision: existing?.createRevision ?? result.revision, seenAt: result.revision, existing };
}

/** Reads a key at the revision of a write that was applied in this turn, even if a later entry has compacted it. */
function readAt({ state }: StoreNode, key: Uint8Array, revision: number): mvccpb.KeyValue | undefined {
  const pinned = state.pinRetained(revision);
  try {
    const [kv] = valueOf(pinned.range(RangeRequest.decode(RangeRequest.encode({ key })))).kvs;
    return kv && mvccpb.KeyValue.decode(kv);
  } finally {
    pinned.release();
  }
}

/** The condition of a transaction that `key` was created at this revision. With 0, that it does not exist. */
export function createdAt(key: Uint8Array, createRevision: number): Init<etcdserverpb.Compare>[] {
  return [{ key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, createRevision }];
}

export type Turn = {
  /** Creation revision of the claim that waits. */
  readonly revision: number;
  /** The lease was granted for this call, so no other call can continue the claim. */
  readonly isOwnLease: boolean;
};

/** Waits until every claim older than this one is gone; the newest of these first, so that waiters form a chain. */
export async function waitForTurn(
  node: StoreNode,
  name: Uint8Array,
  { revision, isOwnLease }: Turn,
  context: RpcCallContext,
): Promise<void> {
  const claims = claimRange(name);
  for (;;) {
    await node.barrier.wait();
    // The read sorts all claims, and one barrier releases many waiters. Together they would block the event loop.
    if (read(node, { ...claims, countOnly: true }).count > claimsAtOnceMax) await node.admission.turns.next();
    // A claim under the caller's own lease may already belong to its next call.
    if (context.cancelled && isOwnLease) throw toRpcError(loopErrors.callerGone);
    const before = firstClaim(node, { ...claims, sortOrder: SortOrder.DESCEND, maxCreateRevision: revision - 1 });
    if (before === undefined) return;
    const startRevision = node.state.revision + 1;
    await watchUntil(node, { key: before.key, startRevision }, context, ({ type }) => type === mvccpb.EventType.DELETE);
  }
}

type ReadOptions = Parameters<typeof etcdserverpb.RangeRequest.encode>[0];

/** The first key of a range, in the order of creation or its reverse. */
export function firstClaim(node: StoreNode, request: ReadOptions): mvccpb.KeyValue | undefined {
  return readOne(node, { limit: 1, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE, ...request });
}

/** First key of a local range read. */
function readOne(node: StoreNode, request: ReadOptions): mvccpb.KeyValue | undefined {
  const [kv] = read(node, request).kvs;
  return kv === undefined ? undefined : mvccpb.KeyValue.decode(kv);
}

function read(node: StoreNode, request: ReadOptions): RangeAnswer {
  return valueOf(node.state.range(etcdserverpb.RangeRequest.decode(etcdserverpb.RangeRequest.encode(request))));
}

/** Calls `onEvent` for every event of a key or range from `startRevision` on, until `onEvent` returns true. */
export function watchUntil(
  node: StoreNode,
  request: Parameters<typeof etcdserverpb.WatchCreateRequest.encode>[0],
  context: RpcCallContext,
  onEvent: (event: mvccpb.Event) => boolean,
): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    // The call holds its callbacks until it ends, maybe months later, so this reference must be cleared.
    let canceled: (() => void) | undefined = () => finish(() => reject(toRpcError(loopErrors.callerGone)));
    const finish = (settle: () => void): void => {
      canceled = undefined;
      // After the current dispatch: a stream must not be closed from within its own delivery.
      node.options.clock.soon(() => stream.close());
      settle();
    };
    const stream = node.hub.open({
      send: (bytes) => {
        const response = etcdserverpb.WatchResponse.decode(bytes);
        if (response.canceled) finish(() => reject(new AppError("watch.canceled", "the watch was canceled")));
        else if (response.events.some(onEvent)) finish(resolve);
        return true;
      },
      drained: () => Promise.resolve(),
      fail: (error) => finish(() => reject(error)),
    });
    context.onCancel(() => canceled?.());
    const createRequest = etcdserverpb.WatchCreateRequest.encode(request);
    stream.handle(etcdserverpb.WatchRequest.decode(etcdserverpb.WatchRequest.encode({ createRequest })));
  });
}

/** Deletes a key whatever happens next. */
export async function release(node: StoreNode, key: Uint8Array): Promise<number> {
  const result = await node.proposer.propose({ deleteRange: { key } });
  messageOf("deleteRange", result);
  return result.revision;
}

/**
 * As `unary`, but the handler's errors get code UNKNOWN: etcd runs these recipes through an internal client, which keeps
 * an error's text but loses its code. CANCELED, UNAVAILABLE and DEADLINE_EXCEEDED are kept.
 */
export const recipeMethod: typeof unary = (method, handler) =>
  unary(method, async (request, context) => {
    try {
      return await handler(request, context);
    } catch (error) {
      if (!(error instanceof RpcError) || keptStatus.has(error.status)) throw error;
      throw new RpcError(rpcStatus.unknown, error.message);
    }
  });

const keptStatus: ReadonlySet<number> = new Set([
  rpcStatus.canceled,
  rpcStatus.unavailable,
  rpcStatus.deadlineExceeded,
]);

/** Runs `work` with the caller's lease, or with one that is kept alive for as long as the work takes. */
async function withLease<T>(node: StoreNode, lease: bigint, work: (lease: bigint) => Promise<T>): Promise<T> {
  if (lease !== 0n) return work(lease);
  const id = createLeaseId(node);
  messageOf("leaseGrant", await node.proposeGrowth({ leaseGrant: { ID: id, TTL: callLeaseSeconds } }));
  let timer = node.options.clock.after(callLeaseRenewMs, renew);
  function renew(): void {
    node.renewals.renew(id).catch((error: unknown) => {
      node.options.telemetry.logger.log("warn", "could not renew the lease of a call", { lease: id, cause: error });
    });
    timer = node.options.clock.after(callLeaseRenewMs, renew);
  }
  try {
    return await work(id);
  } finally {
    timer.cancel();
  }
}
