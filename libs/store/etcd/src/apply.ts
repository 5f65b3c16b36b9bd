// Applies one entry to the state, deterministically. An entry is either applied completely or rejected with etcd's
// error, depending only on the state and the entry. Each step runs inside a storage write. Only deletes,
// transactions and the ends of leases can take more than one.
import { assert, emptyBytes, type LogIndex, type Revision, revision as toRevision, utf8 } from "@keelson/base";
import type { MvccStore, RevisionLog, RevisionRecord, StepMeter, Steps, TxnOptions, WriteTxn } from "@keelson/mvcc";
import { etcdserverpb, storepb } from "@keelson/wire";
import { mayAdminister, mayAskAnything, mayDelete, mayPut, mayTransact, mayUseLease } from "./authorize.ts";
import { ContentMark } from "./content-hash.ts";
import type { Actor, ApplyResponse, ApplyResult, EtcdError, LeaseInfo, Outcome, StateEntry } from "./contract.ts";
import { type Operation, ReadBudget, type ReadRoom } from "./deferred-reads.ts";
import { writeDowngradeTarget } from "./downgrade-target.ts";
import { etcdErrors, ok, refused } from "./errors.ts";
import { granted, isDue, renewed } from "./lease-requests.ts";
import { encodeLease } from "./lease-store.ts";
import { adoptLineage } from "./new-history.ts";
import { decodeProposal } from "./proposal.ts";
import { revisionError } from "./range-request.ts";
import { checkDeleteRange, checkLeaseGrant, checkPut, checkTxn } from "./request-checks.ts";
import { ResponseReads } from "./response-reads.ts";
import { resultsOf } from "./sessions/txn-outcome.ts";
import type { StateInstance } from "./state-instance.ts";
import { checkPath, checkPutState, decidePath, hasRanges, operationsOn, TxnRun } from "./txn.ts";

/** The result of an entry. `record` is decoded on demand, and callers read it while it is still cached. */
class Applied implements ApplyResult {
  readonly index: LogIndex;
  readonly outcome: Outcome<ApplyResponse>;
  readonly revision: Revision;
  readonly madeRevision: boolean;
  readonly #log: RevisionLog;

  constructor(index: LogIndex, outcome: Outcome<ApplyResponse>, store: MvccStore, revisionBefore: number) {
    this.index = index;
    this.outcome = outcome;
    this.revision = toRevision(store.revision);
    this.madeRevision = store.revision > revisionBefore;
    this.#log = store.log;
  }

  get record(): RevisionRecord | undefined {
    return this.madeRevision ? this.#log.record(this.revision) : undefined;
  }
}

/** The context in which an entry's operation runs. */
interface Context {
  readonly state: StateInstance;
  readonly term: number;
  readonly cause: Uint8Array;
  readonly clusterTimeMs: number;
  /** Whether a request on this member waits for the response. */
  readonly isOwn: boolean;
  /** Undefined: a response holds all its reads. */
  readonly room: ReadRoom | undefined;
  readonly meter: StepMeter;
}

export interface EntryEffect {
  readonly result: ApplyResult;
  /** Cluster time after the entry. */
  readonly clusterTimeMs: number;
}

/** Applies one entry at the cluster time that earlier entries reached. */
export function* applyEntry(
  state: StateInstance,
  entry: StateEntry,
  options: Pick<Context, "clusterTimeMs" | "meter" | "room">,
): Steps<EntryEffect> {
  const proposal = decodeProposal(entry.payload);
  const clusterTimeMs = Math.max(options.clusterTimeMs, proposal?.clusterTimeMs ?? 0);
  const { store } = state;
  const before = store.revision;
  const { term, own } = entry;
  const cause = proposal?.cause ?? emptyBytes;
  const context = { state, term, cause, clusterTimeMs, isOwn: own !== false, meter: options.meter, room: options.room };
  const outcome =
    proposal === undefined ? refused(etcdErrors.malformedProposal) : yield* applyProposal(context, proposal);
  if (proposal?.timeMark?.comparesContents === true) state.contentMark = new ContentMark(state, entry.index);
  // A lineage can move the revision, but makes none.
  const revisionBefore = proposal?.lineage === undefined ? before : store.revision;
  return { result: new Applied(entry.index, outcome, store, revisionBefore), clusterTimeMs };
}

function* applyProposal(context: Context, proposal: storepb.Proposal): Steps<Outcome<ApplyResponse>> {
  const { auth } = context.state;
  if (auth.enabled && proposal.actor !== undefined) {
    const problem = checkActor(context, proposal, proposal.actor);
    if (problem !== undefined) return refused(problem);
  }
  if (proposal.put !== undefined) return applyPut(context, proposal.put);
  if (proposal.deleteRange !== undefined) return yield* applyDeleteRange(context, proposal.deleteRange);
  if (proposal.txn !== undefined) {
    const outcome = yield* applyTxn(context, proposal.txn);
    if (proposal.sessionWrite !== undefined) recordOutcome(context, proposal.sessionWrite, outcome);
    return outcome;
  }
  if (proposal.compaction !== undefined) return applyCompaction(context, proposal.compaction);
  if (proposal.leaseGrant !== undefined) return applyLeaseGrant(context, proposal.leaseGrant);
  if (proposal.leaseRevoke !== undefined) return yield* applyLeaseRevoke(context, proposal.leaseRevoke);
  if (proposal.leaseRenew !== undefined) return applyLeaseRenew(context, proposal.leaseRenew);
  if (proposal.leaseExpire !== undefined) return yield* applyLeaseExpire(context, proposal.leaseExpire);
  if (proposal.alarm !== undefined) return applyAlarm(context, proposal.alarm);
  if (proposal.auth !== undefined) return applyAuth(context, proposal.auth);
  if (proposal.downgrade !== undefined) return applyDowngrade(context, proposal.downgrade);
  if (proposal.withheld !== undefined) return ok({ op: "withheld", reason: proposal.withheld });
  if (proposal.openSession !== undefined) context.state.sessions.open(proposal.openSession, context.clusterTimeMs);
  if (proposal.lineage !== undefined) adoptLineage(context.state, proposal.lineage);
  return ok({ op: "none" });
}

/** Authorizes again at apply time, because permissions may have changed since the request arrived. */
function checkActor(context: Context, proposal: storepb.Proposal, actor: Actor): EtcdError | undefined {
  const { auth, leases } = context.state;
  const authContext = { auth, leases, actor };
  if (proposal.put !== undefined) return mayPut(authContext, proposal.put);
  if (proposal.deleteRange !== undefined) return mayDelete(authContext, proposal.deleteRange);
  if (proposal.txn !== undefined) return mayTransact(authContext, proposal.txn);
  if (proposal.leaseGrant !== undefined) return mayAskAnything(authContext);
  if (proposal.leaseRevoke !== undefined) return mayUseLease(authContext, proposal.leaseRevoke.ID);
  return mayAdminister(authContext);
}

/** Runs `body` as one revision. It pauses where `body` does, if `options` allow that. */
function* transact<T>(context: Context, options: TxnOptions, body: (txn: WriteTxn) => Steps<T>): Steps<T> {
  const txn = context.state.store.begin(context, options);
  for (const steps = body(txn); ;) {
    const step = steps.next();
    if (step.done === true) {
      commit(context, txn);
      return step.value;
    }
    if (!txn.mayPause) continue;
    // The storage may commit during the pause. The attachments must then match the keys, to be undone with them.
    context.state.leases.reattach(txn.takeLeaseChanges());
    txn.pause();
    yield;
  }
}

function commit({ state }: Context, txn: WriteTxn): void {
  state.leases.reattach(txn.takeLeaseChanges());
  state.store.commit();
}

function runOf({ state, meter }: Context, txn: WriteTxn, reads: ResponseReads | undefined): TxnRun {
  return new TxnRun(state.store, { txn, meter, reads });
}

function readsOf(context: Context, operations: () => readonly Operation[]): ResponseReads | undefined {
  const { state, isOwn, room } = context;
  return isOwn ? new ResponseReads(room && new ReadBudget(room, state.store.log.stepSize), operations) : undefined;
}

function applyPut(context: Context, request: etcdserverpb.PutRequest): Outcome<ApplyResponse> {
  const { store, leases } = context.state;
  const hasLease = request.lease === 0n || leases.get(request.lease) !== undefined;
  const problem =
    checkPut(request) ?? (hasLease ? checkPutState(store, request, () => true) : etcdErrors.leaseNotFound);
  if (problem !== undefined) return refused(problem);
  const reads = request.prevKv ? readsOf(context, () => [{ requestPut: request }]) : undefined;
  const before = store.revision;
  const txn = store.begin(context);
  const { prevKv } = runOf(context, txn, reads).put(request);
  commit(context, txn);
  return ok({ op: "put", message: { header: undefined, prevKv }, missing: reads?.missing(before, store.revision) });
}

function* applyDeleteRange(context: Context, request: etcdserverpb.DeleteRangeRequest): Steps<Outcome<ApplyResponse>> {
  const problem = checkDeleteRange(request);
  if (problem !== undefined) return refused(problem);
  const { store } = context.state;
  const reads = request.prevKv ? readsOf(context, () => [{ requestDeleteRange: request }]) : undefined;
  const before = store.revision;
  const { prevKvs, deleted } = yield* transact(context, { mayPause: request.rangeEnd.length > 0 }, (txn) =>
    runOf(context, txn, reads).deleteRange(request),
  );
  const message = { header: undefined, deleted, prevKvs };
  return ok({ op: "deleteRange", message, missing: reads?.missing(before, store.revision) });
}

function* applyTxn(context: Context, request: etcdserverpb.TxnRequest): Steps<Outcome<ApplyResponse>> {
  const { store, leases } = context.state;
  const malformed = checkTxn(request, { maxTxnOps: Number.POSITIVE_INFINITY });
  if (malformed !== undefined) return refused(malformed);
  const { revision, compactedRevision } = store;
  const path = yield* decidePath(store.viewAt(revision), request, context.meter);
  const hasLease = (id: bigint): boolean => leases.get(id) !== undefined;
  const problem = checkPath(store, request, { path, hasLease, revision, compactedRevision });
  if (problem !== undefined) return refused(problem);
  const options = { mayPause: hasRanges(request) };
  const reads = readsOf(context, () => operationsOn(request, path));
  const message = yield* transact(context, options, (txn) => runOf(context, txn, reads).run(request, path));
  return ok({ op: "txn", message, missing: reads?.missing(revision, store.revision) });
}

/** A transaction that its user was denied is not recorded, so that it can be repeated with a new token. */
function recordOutcome({ state }: Context, write: storepb.SessionWrite, outcome: Outcome<ApplyResponse>): void {
  state.sessions.record(write, {
    sequence: write.sequence,
    revision: state.store.revision,
    results: outcome.ok && outcome.value.op === "txn" ? resultsOf(outcome.value.message) : [],
    failure: outcome.ok ? undefined : outcome.error,
  });
}

function applyCompaction(context: Context, request: etcdserverpb.CompactionRequest): Outcome<ApplyResponse> {
  const { store } = context.state;
  if (request.revision <= store.compactedRevision) return refused(etcdErrors.compacted);
  const problem = revisionError(store, request.revision);
  if (problem !== undefined) return refused(problem);
  if (request.revision < 0) return refused(etcdErrors.compacted);
  store.compact(request.revision);
  return ok({ op: "compaction", message: {} });
}

function applyLeaseGrant(context: Context, request: etcdserverpb.LeaseGrantRequest): Outcome<ApplyResponse> {
  const problem = checkLeaseGrant(request);
  if (problem !== undefined) return refused(problem);
  if (request.ID === 0n) return refused(etcdErrors.leaseNotFound);
  if (context.state.leases.get(request.ID) !== undefined) return refused(etcdErrors.leaseExists);
  const lease = granted(request, context.clusterTimeMs);
  putLease(context, lease);
  return ok({ op: "leaseGrant", message: { ID: request.ID, TTL: lease.grantedTtlSeconds } });
}

function putLease(context: Context, lease: LeaseInfo): void {
  context.state.leases.put(lease);
  context.state.store.foldIntoHash(encodeLease(lease));
}

function* applyLeaseRevoke(context: Context, request: etcdserverpb.LeaseRevokeRequest): Steps<Outcome<ApplyResponse>> {
  const lease = context.state.leases.get(request.ID);
  if (lease === undefined) return refused(etcdErrors.leaseNotFound);
  yield* removeLease(context, lease);
  return ok({ op: "leaseRevoke", message: {} });
}

/** Fences a stale leader: the deadline is checked in log order, whichever member proposed the expiry. */
function* applyLeaseExpire(context: Context, request: storepb.LeaseExpire): Steps<Outcome<ApplyResponse>> {
  const lease = context.state.leases.get(request.id);
  if (lease === undefined || !isDue(lease, context.clusterTimeMs)) return ok({ op: "leaseExpire", expired: false });
  yield* removeLease(context, lease);
  return ok({ op: "leaseExpire", expired: true });
}

/** Deletes the lease's keys as one revision. The lease itself stays until the last step. */
function* removeLease(context: Context, lease: LeaseInfo): Steps {
  const { store, leases } = context.state;
  const limit = store.log.stepSize.rows;
  let keys = leases.keys(lease.id, { limit });
  const options = { mayPause: keys.length === limit, alsoHashed: encodeLease({ ...lease, deadlineMs: 0 }) };
  yield* transact(context, options, function* (txn) {
    while (keys.length > 0) {
      for (const key of keys) {
        const stored = txn.delete(key);
        assert(stored !== undefined, "an attached key exists");
        if (context.meter.add(1, stored.length)) yield;
      }
      keys = keys.length < limit ? [] : leases.keys(lease.id, { after: keys.at(-1), limit });
    }
  });
  leases.remove(lease.id);
}

function applyLeaseRenew(context: Context, request: storepb.LeaseRenew): Outcome<ApplyResponse> {
  const ttls = request.ids.map((id) => {
    const lease = renewed(context.state.leases.get(id), context.clusterTimeMs);
    if (lease === undefined) return 0;
    putLease(context, lease);
    return lease.grantedTtlSeconds;
  });
  return ok({ op: "leaseRenew", ttls });
}

function applyAlarm(context: Context, request: etcdserverpb.AlarmRequest): Outcome<ApplyResponse> {
  const alarms = context.state.alarms.apply(request);
  context.state.store.foldIntoHash(etcdserverpb.AlarmRequest.encode(request));
  return ok({ op: "alarm", message: { alarms } });
}

function applyAuth(context: Context, change: storepb.AuthChange): Outcome<ApplyResponse> {
  const { auth, store } = context.state;
  const changed = auth.apply(change);
  if (!changed.ok) return refused(changed.error);
  if (change.login === undefined) store.foldIntoHash(storepb.AuthChange.encode(change));
  return ok({ op: "auth", event: changed.value });
}

function applyDowngrade(context: Context, { targetVersion }: storepb.DowngradeChange): Outcome<ApplyResponse> {
  writeDowngradeTarget(context.state.store.tables, targetVersion);
  context.state.store.foldIntoHash(utf8(targetVersion));
  return ok({ op: "none" });
}
