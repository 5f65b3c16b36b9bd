// Reads that take several steps, at a revision that the sweep leaves alone until they end.
import { type PastView, rangeSlices, type RangeSlice, runRange, StepMeter, type Steps } from "@keelson/mvcc";
import type { etcdserverpb } from "@keelson/wire";
import type { Outcome, PartialResponse, PinnedRevision, RangeAnswer, RangeReadOptions } from "./contract.ts";
import { ReadBudget } from "./deferred-reads.ts";
import { etcdErrors, ok, refused } from "./errors.ts";
import { queryOf } from "./range-request.ts";
import { checkTxn } from "./request-checks.ts";
import { ResponseReads } from "./response-reads.ts";
import type { StateInstance } from "./state-instance.ts";
import { checkPath, decidePath, operationsOn, TxnRun } from "./txn.ts";

export class Pin implements PinnedRevision {
  readonly revision: number;
  readonly release: () => void;
  readonly #view: PastView;
  readonly #state: StateInstance;

  constructor(state: StateInstance, revision: number) {
    const { store } = state;
    this.revision = revision;
    this.release = store.hold(Math.min(revision, store.compactedRevision));
    this.#view = store.viewAt(revision);
    this.#state = state;
  }

  get isReplaced(): boolean {
    return this.#state.isReplaced;
  }

  range(request: etcdserverpb.RangeRequest, options: RangeReadOptions = {}): Outcome<RangeAnswer> {
    return this.isReplaced ? refused(etcdErrors.compacted) : ok(runRange(this.#view, queryOf(request, options)));
  }

  *slices(request: etcdserverpb.RangeRequest, options: RangeReadOptions = {}): Generator<Outcome<RangeSlice>, void> {
    const slices = rangeSlices(this.#view, queryOf(request, options));
    while (!this.isReplaced) {
      const next = slices.next();
      if (next.done === true) return;
      yield ok(next.value);
    }
    yield refused(etcdErrors.compacted);
  }
}

/** Answers a transaction without writes at the revision that the state has at the first step. Run it in `heldSteps`. */
export function* readTxnSteps(
  { store }: StateInstance,
  request: etcdserverpb.TxnRequest,
  roomBytes: number | undefined,
): Steps<Outcome<PartialResponse<etcdserverpb.TxnResponse>>> {
  const malformed = checkTxn(request, { maxTxnOps: Number.POSITIVE_INFINITY });
  if (malformed !== undefined) return refused(malformed);
  const { revision, compactedRevision } = store;
  const meter = new StepMeter(store.log.stepSize);
  const path = yield* decidePath(store.viewAt(revision), request, meter);
  const problem = checkPath(store, request, { path, hasLease: () => false, revision, compactedRevision });
  if (problem !== undefined) return refused(problem);
  const budget = roomBytes === undefined ? undefined : new ReadBudget({ bytes: roomBytes }, store.log.stepSize);
  const reads = new ResponseReads(budget, () => operationsOn(request, path));
  const message = yield* new TxnRun(store, { revision, meter, reads }).run(request, path);
  return ok({ message, missing: reads.missing(revision, revision) });
}
