// Transactions as etcd runs them. First every compare, nested ones too, is decided on the state before the
// transaction: that fixes the path. Then everything that could fail on that path is checked, so that execution
// cannot. Then the operations run in order and see each other's effects. Compares, ranges and deletes of many keys
// take several steps.
import type { Init } from "@keelson/base";
import { must } from "@keelson/base";
import {
  type MvccStore,
  type PastView,
  rangeSlices,
  type StepMeter,
  type Steps,
  summaryOf,
  wholeLengthOf,
  type WriteTxn,
} from "@keelson/mvcc";
import { type etcdserverpb, mvccpb } from "@keelson/wire";
import type { EtcdError } from "./contract.ts";
import { etcdErrors } from "./errors.ts";
import { inKeyRange, type KeyRange, keyRange } from "./key-range.ts";
import { queryOf } from "./range-request.ts";
import type { ResponseReads } from "./response-reads.ts";
import { allHold } from "./txn-compare.ts";

/** Which branch each transaction takes: its own, and per nested transaction in the order of operations. */
export interface TxnPath {
  readonly succeeded: boolean;
  readonly nested: readonly TxnPath[];
}

/** Whether a lease exists at this moment. */
export type HasLease = (id: bigint) => boolean;

/** True when neither branch, nor any nested one, writes: such a transaction needs no Raft entry. */
export function isReadOnlyTxn(request: etcdserverpb.TxnRequest): boolean {
  return !hasOperation(request, (op) => op.requestPut !== undefined || op.requestDeleteRange !== undefined);
}

/** True when every range in it is serializable, so that local state may answer (etcd's rule for read-only transactions). */
export function isSerializableTxn(request: etcdserverpb.TxnRequest): boolean {
  return !hasOperation(request, ({ requestRange }) => requestRange !== undefined && !requestRange.serializable);
}

/** True when some branch reads or deletes a range of keys, which can take any amount of work. */
export function hasRanges(request: etcdserverpb.TxnRequest): boolean {
  return hasOperation(request, (op) => ((op.requestRange ?? op.requestDeleteRange)?.rangeEnd.length ?? 0) > 0);
}

/** Searches both branches, at every level of nesting. */
function hasOperation(request: etcdserverpb.TxnRequest, test: (op: etcdserverpb.RequestOp) => boolean): boolean {
  const passes = (op: etcdserverpb.RequestOp): boolean =>
    op.requestTxn ? hasOperation(op.requestTxn, test) : test(op);
  return request.success.some(passes) || request.failure.some(passes);
}

export function* decidePath(view: PastView, request: etcdserverpb.TxnRequest, meter: StepMeter): Steps<TxnPath> {
  const succeeded = yield* allHold(view, request.compare, meter);
  const nested: TxnPath[] = [];
  for (const { requestTxn } of branchOf(request, succeeded)) {
    if (requestTxn !== undefined) nested.push(yield* decidePath(view, requestTxn, meter));
  }
  return { succeeded, nested };
}

/** The puts, deletes and ranges on the path, in order. */
export function operationsOn(request: etcdserverpb.TxnRequest, path: TxnPath): etcdserverpb.RequestOp[] {
  const nested = path.nested.values();
  return branchOf(request, path.succeeded).flatMap((op) =>
    op.requestTxn === undefined ? [op] : operationsOn(op.requestTxn, must(nested.next().value, "a path covers it")),
  );
}

/** The revisions that were readable when the transaction began. */
type Readable = Pick<MvccStore, "revision" | "compactedRevision">;

/** What would fail on the path: puts first, then ranges, each in order. */
export function checkPath(
  store: MvccStore,
  request: etcdserverpb.TxnRequest,
  options: Readable & { readonly path: TxnPath; readonly hasLease: HasLease },
): EtcdError | undefined {
  const { path, hasLease } = options;
  const gone: KeyRange[] = [];
  return (
    firstProblem(request, path, (op) => {
      if (op.requestDeleteRange !== undefined) {
        const { key, rangeEnd } = op.requestDeleteRange;
        gone.push(keyRange(key, rangeEnd));
      }
      const put = op.requestPut;
      if (put === undefined) return undefined;
      // An open-ended delete may cover a put's key, which the duplicate key check does not detect.
      const isGone = gone.some((range) => inKeyRange(range, put.key));
      return isGone && keepsAnything(put) ? etcdErrors.keyNotFound : checkPutState(store, put, hasLease);
    }) ??
    firstProblem(request, path, (op) =>
      op.requestRange === undefined ? undefined : checkRangeState(options, op.requestRange),
    )
  );
}

/** Checks a put against the state: ignore_value and ignore_lease need the key, and its lease must exist. */
export function checkPutState(
  store: MvccStore,
  request: etcdserverpb.PutRequest,
  hasLease: HasLease,
): EtcdError | undefined {
  if (keepsAnything(request) && store.modRevision(request.key) === undefined) return etcdErrors.keyNotFound;
  return request.lease !== 0n && !hasLease(request.lease) ? etcdErrors.leaseNotFound : undefined;
}

/** True when the put keeps the value or the lease, so that the key must exist. */
function keepsAnything({ ignoreValue, ignoreLease }: etcdserverpb.PutRequest): boolean {
  return ignoreValue || ignoreLease;
}

export type TxnRunOptions = {
  readonly meter: StepMeter;
  /** Undefined when nobody waits for the response. Ranges and previous values are then left out. */
  readonly reads: ResponseReads | undefined;
} & ({ readonly txn: WriteTxn } | { readonly txn?: undefined; /** What it reads. */ readonly revision: number });

type Deletion = { readonly deleted: number; readonly prevKvs: readonly Uint8Array[] };

/** Runs the path, with a write transaction unless it has no writes. */
export class TxnRun {
  readonly #store: MvccStore;
  readonly #options: TxnRunOptions;

  constructor(store: MvccStore, options: TxnRunOptions) {
    this.#store = store;
    this.#options = options;
  }

  *run(request: etcdserverpb.TxnRequest, path: TxnPath): Steps<Init<etcdserverpb.TxnResponse>> {
    const nested = path.nested.values();
    const responses: Init<etcdserverpb.ResponseOp>[] = [];
    for (const op of branchOf(request, path.succeeded)) {
      if (op.requestPut !== undefined) responses.push({ responsePut: this.put(op.requestPut) });
      else if (op.requestRange !== undefined) responses.push({ responseRange: yield* this.#range(op.requestRange) });
      else if (op.requestDeleteRange !== undefined) {
        const deletion = yield* this.deleteRange(op.requestDeleteRange);
        responses.push({ responseDeleteRange: { header: this.#header(), ...deletion } });
      } else {
        const innerPath = must(nested.next().value, "a path covers it");
        const inner = yield* this.run(must(op.requestTxn, "an operation was checked"), innerPath);
        responses.push({ responseTxn: { ...inner, header: {} } });
      }
    }
    return { succeeded: path.succeeded, responses };
  }

  put(request: etcdserverpb.PutRequest): Init<etcdserverpb.PutResponse> {
    const txn = must(this.#options.txn, "writes come with a write transaction");
    const { reads } = this.#options;
    reads?.nextOperation();
    const wantsPrevKv = request.prevKv && reads !== undefined;
    const before = wantsPrevKv || request.ignoreValue ? this.#store.get(request.key) : undefined;
    const stored = request.ignoreLease ? this.#store.tables.current.get(request.key) : undefined;
    const { value } = request.ignoreValue ? mvccpb.KeyValue.decode(must(before, "the key was checked")) : request;
    const { lease } = request.ignoreLease ? summaryOf(must(stored, "the key was checked")) : request;
    txn.put({ key: request.key, value, lease });
    const holdsPrevKv = wantsPrevKv && before !== undefined && reads.hold(before.length);
    return { header: this.#header(), prevKv: holdsPrevKv ? before : undefined };
  }

  *deleteRange(request: etcdserverpb.DeleteRangeRequest): Steps<Deletion> {
    const txn = must(this.#options.txn, "writes come with a write transaction");
    const { meter, reads } = this.#options;
    reads?.nextOperation();
    const range = keyRange(request.key, request.rangeEnd);
    const prevKvs: Uint8Array[] = [];
    let isReading = request.prevKv;
    let deleted = 0;
    for (const stored of range.single ? [txn.delete(range.from)] : txn.deleteRange(range)) {
      if (stored === undefined) break;
      deleted++;
      isReading &&= reads?.hold(wholeLengthOf(stored)) === true;
      if (isReading) prevKvs.push(this.#store.log.whole(stored));
      else prevKvs.length = 0;
      if (meter.add(1, isReading ? wholeLengthOf(stored) : stored.length)) yield;
    }
    return { deleted, prevKvs };
  }

  *#range(request: etcdserverpb.RangeRequest): Steps<Init<etcdserverpb.RangeResponse>> {
    const { meter, reads } = this.#options;
    if (reads === undefined) return {};
    reads.nextOperation();
    const view = this.#store.viewAt(request.revision > 0 ? request.revision : this.#revision);
    const kvs: Uint8Array[] = [];
    let end = { more: false, count: 0 };
    for (const slice of rangeSlices(view, queryOf(request, { references: true }))) {
      const bytes = slice.kvs.reduce((sum, kv) => sum + wholeLengthOf(kv), 0);
      const isHeld = reads.hold(bytes);
      if (isHeld) kvs.push(...slice.kvs.map(view.log.whole));
      end = { more: slice.more, count: slice.count };
      if (!slice.isLast || meter.add(slice.kvs.length, isHeld ? bytes : 0)) yield;
      if (!isHeld) return { header: this.#header() };
    }
    return { header: this.#header(), kvs, ...end };
  }

  /** The revision that the next operation sees. */
  get #revision(): number {
    const options = this.#options;
    return options.txn === undefined ? options.revision : options.txn.readRevision;
  }

  #header(): Init<etcdserverpb.ResponseHeader> {
    return { revision: this.#revision };
  }
}

function branchOf(request: etcdserverpb.TxnRequest, succeeded: boolean): readonly etcdserverpb.RequestOp[] {
  return succeeded ? request.success : request.failure;
}

function firstProblem(
  request: etcdserverpb.TxnRequest,
  path: TxnPath,
  check: (op: etcdserverpb.RequestOp) => EtcdError | undefined,
): EtcdError | undefined {
  const nested = path.nested.values();
  for (const op of branchOf(request, path.succeeded)) {
    const problem =
      op.requestTxn === undefined
        ? check(op)
        : firstProblem(op.requestTxn, must(nested.next().value, "a path covers it"), check);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Here, unlike in a plain Range, a negative revision is a compacted one. */
function checkRangeState(store: Readable, request: etcdserverpb.RangeRequest): EtcdError | undefined {
  if (request.revision === 0) return undefined;
  if (request.revision > store.revision) return etcdErrors.futureRevision;
  return request.revision < store.compactedRevision ? etcdErrors.compacted : undefined;
}
