// A transaction's outcome in a few numbers, and its response rebuilt from them. The session table keeps no keys or
// values: they can be large or secret, and only the proposing member reads them. They are read again from the history.
import { emptyBytes, type Init } from "@keelson/base";
import type { Steps } from "@keelson/mvcc";
import { etcdserverpb, mvccpb, type storepb } from "@keelson/wire";
import type { StoreState } from "../contract.ts";
import { inKeyRange, isBefore, type KeyRange, keyRange } from "../key-range.ts";

type Response = Init<etcdserverpb.TxnResponse>;

/** See `TxnOutcome.results`. */
export function resultsOf(response: Response, results: number[] = []): number[] {
  results.push(response.succeeded === true ? 1 : 0);
  for (const operation of response.responses ?? []) {
    const { responseDeleteRange, responseTxn } = operation as etcdserverpb.ResponseOp;
    if (responseDeleteRange !== undefined) results.push(responseDeleteRange.deleted);
    else if (responseTxn !== undefined) resultsOf(responseTxn, results);
  }
  return results;
}

/**
 * The response that `request` had, without its header. Undefined if one of its reads cannot be repeated: its revision is
 * gone, or it stands between two writes to its range, and so saw a state that is no revision.
 */
export function* rebuildResponse(
  state: StoreState,
  request: etcdserverpb.TxnRequest,
  outcome: storepb.TxnOutcome,
): Steps<Response | undefined> {
  const executed: Executed[] = [];
  const response = followPath(request, { results: outcome.results.values(), executed });
  const writes = executed.flatMap(({ written }) => written ?? []);
  const before = writes.length > 0 ? outcome.revision - 1 : outcome.revision;
  const earlierPuts: KeyRange[] = [];
  let writesDone = 0;
  for (const { operation, deleted, written, fill } of executed) {
    const earlier = writes.slice(0, writesDone);
    if (written !== undefined) writesDone++;
    const header = { revision: writesDone > 0 ? outcome.revision : before };
    const { requestRange, requestPut, requestDeleteRange } = operation;
    if (requestRange !== undefined) {
      const range = keyRange(requestRange.key, requestRange.rangeEnd);
      const isPast = requestRange.revision > 0;
      const seesWrites = !isPast && overlapsAny(range, earlier);
      if (seesWrites && overlapsAny(range, writes.slice(writesDone))) return undefined;
      const current = seesWrites ? outcome.revision : before;
      const found = yield* readAt(state, requestRange, isPast ? requestRange.revision : current);
      if (found === undefined) return undefined;
      fill({ responseRange: { header, ...found } });
      continue;
    }
    const write = requestPut ?? requestDeleteRange;
    let prevKvs: Uint8Array[] = [];
    if (write?.prevKv === true) {
      const rangeEnd = requestDeleteRange?.rangeEnd ?? emptyBytes;
      // etcd lets an open-ended delete remove what the same transaction has put.
      if (overlapsAny(keyRange(write.key, rangeEnd), earlierPuts)) return undefined;
      const found = yield* readAt(state, { ...plainRange, key: write.key, rangeEnd }, before);
      if (found === undefined) return undefined;
      // An earlier delete of this transaction may have taken some of them.
      prevKvs = found.kvs.filter((kv) => !earlier.some((range) => inKeyRange(range, mvccpb.KeyValue.decode(kv).key)));
    }
    if (requestPut === undefined) fill({ responseDeleteRange: { header, deleted, prevKvs } });
    else fill({ responsePut: { header, prevKv: prevKvs[0] } });
    if (requestPut !== undefined && written !== undefined) earlierPuts.push(written);
  }
  return response;
}

const plainRange = etcdserverpb.RangeRequest.decode(emptyBytes);

/** A put, delete or range on the path that the transaction took. */
interface Executed {
  readonly operation: etcdserverpb.RequestOp;
  readonly deleted: number;
  /** Undefined if it changed nothing. */
  readonly written: KeyRange | undefined;
  /** Puts its response into the transaction's. */
  readonly fill: (response: Init<etcdserverpb.ResponseOp>) => void;
}

/** Returns the response with a gap for each operation, and lists the operations in order. */
function followPath(
  request: etcdserverpb.TxnRequest,
  walk: { readonly results: Iterator<number, undefined>; readonly executed: Executed[] },
): Response {
  const succeeded = walk.results.next().value === 1;
  const responses: Init<etcdserverpb.ResponseOp>[] = [];
  for (const [at, operation] of (succeeded ? request.success : request.failure).entries()) {
    const { requestTxn, requestPut, requestDeleteRange } = operation;
    if (requestTxn !== undefined) {
      responses[at] = { responseTxn: { ...followPath(requestTxn, walk), header: {} } };
      continue;
    }
    const deleted = requestDeleteRange === undefined ? 0 : (walk.results.next().value ?? 0);
    const write = deleted > 0 ? requestDeleteRange : requestPut;
    const written = write && keyRange(write.key, requestDeleteRange?.rangeEnd ?? emptyBytes);
    walk.executed.push({ operation, deleted, written, fill: (response) => (responses[at] = response) });
  }
  return { succeeded, responses };
}

function overlapsAny(range: KeyRange, others: readonly KeyRange[]): boolean {
  return others.some((other) => isBefore(range.from, other.to) && isBefore(other.from, range.to));
}

function* readAt(
  state: StoreState,
  request: etcdserverpb.RangeRequest,
  revision: number,
): Steps<{ kvs: Uint8Array[]; more: boolean; count: number } | undefined> {
  const pinned = state.pin(revision);
  if (!pinned.ok) return undefined;
  try {
    const kvs: Uint8Array[] = [];
    for (const slice of pinned.value.slices(request)) {
      if (!slice.ok) break;
      const { isLast, more, count } = slice.value;
      kvs.push(...slice.value.kvs);
      if (isLast) return { kvs, more, count };
      yield;
    }
    return undefined;
  } finally {
    pinned.value.release();
  }
}
