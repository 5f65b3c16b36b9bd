// What the lock and election recipes share: claims (leased keys under a name), queuing by create revision, and leases
// that last as long as a call.
import { AppError, concatBytes, prefixEnd, utf8 } from "@keelson/base";
import type { RangeAnswer } from "@keelson/etcd";
import { RpcError, rpcStatus, type RpcCallContext, type UnaryHandler } from "@keelson/ports";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { messageOf, valueOf } from "./outcome.ts";
import { createLeaseId } from "./lease.ts";

const { CompareResult, CompareTarget, SortOrder, SortTarget, TxnResponse } = etcdserverpb;

/** The TTL of a lease granted for one call, and its renewal interval. */
const callLeaseSeconds = 60;
const callLeaseRenewMs = 20_000;
/** A longer queue is read as background work, one waiter in each turn of the event loop. */
const claimsAtOnceMax = 32;

export type Claim = {
  readonly key: Uint8Array;
  /** Creation revision of the claim: its place in the queue. */
  readonly revision: number;
  /** Revision of the store when the claim was made or found. */
  readonly seenAt: number;
  /** Value the key had, when it was there already. */
  readonly existing: mvccpb.KeyValue | undefined;
};

/** What all claims on `name` begin with. */
export function claimPrefix(name: Uint8Array): Uint8Array {
  return concatBytes([name, utf8("/")]);
}

/** All claims on `name`, as a request's range. */
export function claimRange(name: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = claimPrefix(name);
  return { key, rangeEnd: prefixEnd(key) };
}

/** Creates the caller's key under `name`, or returns the existing one. */
export async function claim(node: StoreNode, name: Uint8Array, lease: bigint, value: Uint8Array): Promise<Claim> {
  const key = concatBytes([claimPrefix(name), utf8(lease.toString(16))]);
  const result = await node.proposeGrowth({
    txn: {
      compare: [{ key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, createRevision: 0 }],
      success: [{ requestPut: { key, value, lease } }],
      failure: [{ requestRange: { key } }],
    },
  });
  const response = TxnResponse.decode(TxnResponse.encode(messageOf("txn", result)));
  const existing = response.succeeded ? undefined : response.responses[0]?.responseRange?.kvs[0];
  return { key, revision: existing?.createRevision ?? result.revision, seenAt: result.revision, existing };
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
  prefix: Uint8Array,
  { revision, isOwnLease }: Turn,
  context: RpcCallContext,
): Promise<void> {
  const claims = { key: prefix, rangeEnd: prefixEnd(prefix) };
  for (;;) {
    await node.barrier.wait();
    // The read sorts all claims, and one barrier releases many waiters. Together they would block the event loop.
    if (read(node, { ...claims, countOnly: true }).count > claimsAtOnceMax) await node.admission.turns.next();
    // A claim under the caller's own lease may already belong to its next call.
    if (context.cancelled && isOwnLease) throw toRpcError(loopErrors.callerGone);
    const before = readOne(node, {
      ...claims,
      limit: 1,
      sortOrder: SortOrder.DESCEND,
      sortTarget: SortTarget.CREATE,
      maxCreateRevision: revision - 1,
    });
    if (before === undefined) return;
    await deleted(node, before.key, context);
  }
}

/** False when the claim's key was deleted while it waited, usually because its lease ended. */
export function isStillHeld(node: StoreNode, { key, revision }: Claim): boolean {
  return readOne(node, { key })?.createRevision === revision;
}

type ReadOptions = Parameters<typeof etcdserverpb.RangeRequest.encode>[0];

/** First key of a local range read. */
export function readOne(node: StoreNode, request: ReadOptions): mvccpb.KeyValue | undefined {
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
    let canceled: (() => void) | undefined = () =>
      finish(() => reject(new RpcError(rpcStatus.canceled, "context canceled")));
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

/** Resolves when `key`, which is there now, has been deleted. */
function deleted(node: StoreNode, key: Uint8Array, context: RpcCallContext): Promise<void> {
  const startRevision = node.state.revision + 1;
  return watchUntil(node, { key, startRevision }, context, (event) => event.type === mvccpb.EventType.DELETE);
}

/** Deletes a key whatever happens next. */
export async function release(node: StoreNode, key: Uint8Array): Promise<number> {
  const result = await node.proposer.propose({ deleteRange: { key } });
  messageOf("deleteRange", result);
  return result.revision;
}

/**
 * Makes a handler's errors use code UNKNOWN: etcd runs these recipes through an internal client, which keeps an error's
 * text but loses its code. CANCELED, UNAVAILABLE and DEADLINE_EXCEEDED are kept.
 */
export function recipe<Request, Response>(handler: UnaryHandler<Request, Response>): UnaryHandler<Request, Response> {
  return async (request, context) => {
    try {
      return await handler(request, context);
    } catch (error) {
      if (!(error instanceof RpcError) || keptStatus.has(error.status)) throw error;
      throw new RpcError(rpcStatus.unknown, error.message);
    }
  };
}

const keptStatus: ReadonlySet<number> = new Set([
  rpcStatus.canceled,
  rpcStatus.unavailable,
  rpcStatus.deadlineExceeded,
]);

/** Runs `work` with the caller's lease, or with one that is kept alive for as long as the work takes. */
export async function withLease<T>(node: StoreNode, lease: bigint, work: (lease: bigint) => Promise<T>): Promise<T> {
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
