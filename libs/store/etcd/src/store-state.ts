// Implements `StoreState` (contract.ts). It owns the current state and replaces it when a snapshot has been loaded. A
// failed write leaves memory ahead of the tables, so all further writes fail and the process must restart from its WAL.
import {
  AppError,
  assert,
  type Init,
  type LogIndex,
  logIndex,
  messageOf,
  must,
  type Revision,
  revision,
  runToEnd,
  type Term,
  term,
} from "@keelson/base";
import type { DamageListener, DeferredChanges, FlushTime, OrderedStorage, Sha256 } from "@keelson/ports";
import {
  currentGeneration,
  type Erasure,
  type Generation,
  type RangeSlice,
  rangeSlices,
  type RevisionRecord,
  setCurrentGeneration,
  type Steps,
  type StepSize,
  type StorageSizes,
  type StoredRevision,
} from "@keelson/mvcc";
import type { etcdserverpb, storepb } from "@keelson/wire";
import type {
  ApplyResult,
  AuthView,
  HashKv,
  LeaseView,
  LoadOptions,
  Outcome,
  PartialResponse,
  PinnedRevision,
  RangeAnswer,
  RangeReadOptions,
  StateDatabase,
  StateDump,
  StateEntry,
  StateLoader,
  StoreState,
} from "./contract.ts";
import type { ContentMark } from "./content-hash.ts";
import { convertState } from "./conversion.ts";
import { StateCopies } from "./copy/state-copies.ts";
import { DatabaseLoader } from "./database/database-loader.ts";
import { databaseOf } from "./database/write-database.ts";
import { readDowngradeTarget } from "./downgrade-target.ts";
import { dumpState } from "./dump.ts";
import { DumpLoader } from "./dump-loader.ts";
import { EntryApplier } from "./entry-applier.ts";
import { ok, refused } from "./errors.ts";
import { hashSteps } from "./hash-kv.ts";
import { heldSteps } from "./held-reads.ts";
import { LogMaintenance, type MaintainedState } from "./log-maintenance.ts";
import { Pin, readTxnSteps } from "./pinned-revision.ts";
import { answerRange, queryOf, revisionError } from "./range-request.ts";
import { Scrub } from "./scrub.ts";
import type { SessionView } from "./sessions/session-table.ts";
import {
  clearState,
  type LoadTarget,
  openState,
  otherGeneration,
  removeLeftovers,
  type StateInstance,
} from "./state-instance.ts";
import { StoredValues } from "./stored-values.ts";

export interface StoreStateOptions {
  readonly storage: OrderedStorage;
  /** Tests make it small, so that small requests take many steps. Members may differ in it. */
  readonly stepSize?: StepSize | undefined;
  /** Is told of all damage that is found once the state is open. */
  readonly onDamage?: DamageListener | undefined;
  /** Lets a copy between two members leave out the files that both have. */
  readonly sha256?: (() => Sha256) | undefined;
}

/** Opens the state that `storage` holds; an empty storage is a fresh store at revision 1. */
export function createStoreState(options: StoreStateOptions): StoreState {
  return runToEnd(openStoreState(options));
}

/** `createStoreState` in steps. It takes several to convert an old format, or to undo an interrupted entry. */
export function* openStoreState(options: StoreStateOptions): Steps<StoreState> {
  yield* convertState(options.storage, options.stepSize);
  const state = new StateMachine(options);
  yield* state.undoInterrupted();
  if (options.onDamage !== undefined) options.storage.onDamage?.(options.onDamage);
  return state;
}

class StateMachine implements StoreState, DeferredChanges {
  readonly #storage: OrderedStorage;
  readonly #onDamage: StoreStateOptions["onDamage"];
  readonly #maintained: MaintainedState = {
    store: () => this.#state.store,
    root: () => this.#storage.table("root"),
    write: (body) => this.#write(body),
  };
  readonly logMaintenance = new LogMaintenance(this.#maintained);
  readonly values = new StoredValues(this.#maintained);
  readonly scrub: Scrub;
  readonly copies: StateCopies;
  #state: StateInstance;
  #applier: EntryApplier;
  #broken: string | undefined;
  /** On a nearly full disk, a whole step can be more than one commit has room for. */
  readonly #mustPause = (): boolean => this.#storage.pressure === "critical";

  constructor({ storage, stepSize, onDamage, sha256 }: StoreStateOptions) {
    this.#storage = storage;
    this.#onDamage = onDamage;
    const target = (): LoadTarget => this.#loadTarget();
    this.copies = new StateCopies({ storage, current: () => this.#state, target, sha256 });
    this.scrub = new Scrub(storage, () => this.#state.store);
    storage.defer(this);
    this.#state = openState(storage, currentGeneration(storage), { stepSize, onDamage });
    removeLeftovers(storage, this.#state);
    // A conversion by release 0.8.0 may have been interrupted, and left values in the other generation.
    if (this.logMaintenance.hasValuesInFreePages) clearState(storage, otherGeneration(this.#state.generation));
    this.#applier = new EntryApplier(this.#state, this.#mustPause);
  }

  *undoInterrupted(): Steps {
    const { store, leases } = this.#state;
    while (store.isInterrupted) {
      this.#write(() => leases.reattach(store.undoStep()));
      yield;
    }
  }

  get stepSize(): StepSize {
    return this.#state.store.log.stepSize;
  }

  get appliedIndex(): LogIndex {
    return logIndex(this.#state.store.position.appliedIndex);
  }

  get appliedTerm(): Term {
    return term(this.#state.store.position.appliedTerm);
  }

  get revision(): Revision {
    return revision(this.#state.store.revision);
  }

  get compactedRevision(): number {
    return this.#state.store.compactedRevision;
  }

  get retainedRevision(): number {
    return this.#state.store.retainedRevision;
  }

  get clusterTimeMs(): number {
    return this.#state.store.position.clusterTimeMs;
  }

  get stateHash(): number {
    return this.#state.store.stateHash;
  }

  get contentMark(): ContentMark | undefined {
    return this.#state.contentMark;
  }

  get heads(): ReadonlyMap<string, number> {
    return this.#state.store.heads;
  }

  get leases(): LeaseView {
    return this.#state.leases;
  }

  get auth(): AuthView {
    return this.#state.auth;
  }

  get sessions(): SessionView {
    return this.#state.sessions;
  }

  get downgradeTarget(): string | undefined {
    return readDowngradeTarget(this.#state.store.tables);
  }

  get lineage(): storepb.Lineage {
    return this.#state.lineage.get();
  }

  get alarms(): readonly etcdserverpb.AlarmMember[] {
    return this.#state.alarms.all;
  }

  /** Bytes that are applied but not written to the tables yet. */
  get bytes(): number {
    return this.#state.store.unsettledBytes;
  }

  /** Called by the storage just before it commits. */
  settle(): void {
    assert(this.#broken === undefined, "no write failed before", { failure: this.#broken });
    this.#state.store.settle();
    this.#state.sessions.settle();
  }

  applyStep(entries: readonly StateEntry[], roomBytes?: number): ApplyResult[] {
    const reached = this.#state.store.position.appliedIndex;
    const fresh = entries.filter((entry) => entry.index > reached);
    return fresh.length === 0 ? [] : this.#write(() => this.#applier.step(fresh, roomBytes));
  }

  get isBroken(): boolean {
    return this.#broken !== undefined;
  }

  get isApplying(): boolean {
    return this.#applier.isPaused;
  }

  applyBatch(entries: readonly StateEntry[]): ApplyResult[] {
    let results = this.applyStep(entries);
    while (this.appliedIndex < (entries.at(-1)?.index ?? 0)) results = results.concat(this.applyStep(entries));
    return results;
  }

  foresee(entries: readonly StateEntry[]): ApplyResult[] {
    return this.#applier.foresee(entries);
  }

  range(request: etcdserverpb.RangeRequest, options: RangeReadOptions = {}): Outcome<RangeAnswer> {
    return answerRange(this.#state.store, request, options);
  }

  firstSlice(request: etcdserverpb.RangeRequest, options: RangeReadOptions = {}): Outcome<RangeSlice> {
    const { store } = this.#state;
    const problem = revisionError(store, request.revision);
    if (problem !== undefined) return refused(problem);
    const view = store.viewAt(request.revision > 0 ? request.revision : store.revision);
    const [first] = rangeSlices(view, queryOf(request, options));
    return ok(must(first, "a range has a slice"));
  }

  pin(wanted: number): Outcome<PinnedRevision> {
    const { store } = this.#state;
    const problem = revisionError(store, wanted);
    return problem === undefined ? ok(this.pinRetained(wanted <= 0 ? store.revision : wanted)) : refused(problem);
  }

  pinRetained(pinned: number): PinnedRevision {
    const { store } = this.#state;
    assert(pinned >= Math.max(store.retainedRevision, 1) && pinned <= store.revision, "it is retained", { pinned });
    return new Pin(this.#state, pinned);
  }

  retainFrom(from: number): void {
    this.#state.store.sweepLimit = from;
  }

  readTxn(request: etcdserverpb.TxnRequest): Outcome<Init<etcdserverpb.TxnResponse>> {
    const outcome = runToEnd(this.readTxnSteps(request));
    return outcome.ok ? ok(outcome.value.message) : outcome;
  }

  readTxnSteps(
    request: etcdserverpb.TxnRequest,
    roomBytes?: number,
  ): Steps<Outcome<PartialResponse<etcdserverpb.TxnResponse>>> {
    return heldSteps(this.#state, readTxnSteps(this.#state, request, roomBytes));
  }

  readRevision(wanted: number): RevisionRecord | undefined {
    return this.#state.store.readRevision(wanted);
  }

  openRevision(wanted: number): StoredRevision | undefined {
    return this.#state.store.openRevision(wanted);
  }

  openRevisionFrom(from: number): StoredRevision | undefined {
    return this.#state.store.openRevisionFrom(from);
  }

  scanRevisions(from: number, limit: number, bytesMax?: number): RevisionRecord[] {
    return this.#state.store.scanRevisions(from, limit, bytesMax);
  }

  get sweepPending(): boolean {
    return this.#state.store.sweepPending;
  }

  sweep(maxRows: number): boolean {
    const { store } = this.#state;
    if (!store.sweepPending) return false;
    this.#write(() => store.sweep(maxRows, this.#mustPause));
    return store.sweepPending;
  }

  *erase(erasure: Erasure): Generator<void, void> {
    const state = this.#state;
    const steps = state.store.erase(erasure);
    while (!state.isReplaced && this.#write(() => steps.next().done !== true)) yield;
  }

  dump(): StateDump {
    return dumpState(this.#state);
  }

  beginLoad(options: LoadOptions = {}): StateLoader {
    return new DumpLoader(this.#loadTarget(), this.#createSibling(), options);
  }

  database(storageVersion: string): StateDatabase {
    return databaseOf(this.#state, storageVersion);
  }

  beginDatabaseLoad(options: Required<LoadOptions>): DatabaseLoader {
    return new DatabaseLoader(this.#loadTarget(), this.#createSibling(), options.rebirth);
  }

  /** Creates an empty state beside the current one. */
  #createSibling(): StateInstance {
    this.copies.releaseAll();
    const generation = otherGeneration(this.#state.generation);
    clearState(this.#storage, generation);
    return openState(this.#storage, generation, { stepSize: this.stepSize });
  }

  #loadTarget(): LoadTarget {
    const storage = this.#storage;
    const generation = otherGeneration(this.#state.generation);
    const install = (complete: () => void): void => {
      storage.write(() => {
        complete();
        this.#makeCurrent(generation);
      });
      clearState(storage, otherGeneration(generation));
    };
    return { storage, generation, install };
  }

  /** Runs inside a write. */
  #makeCurrent(generation: Generation): void {
    setCurrentGeneration(this.#storage, generation);
    const replaced = this.#state;
    this.#state = openState(this.#storage, generation, { stepSize: this.stepSize, onDamage: this.#onDamage });
    this.#applier = new EntryApplier(this.#state, this.#mustPause);
    replaced.isReplaced = true;
    this.retainFrom(replaced.store.sweepLimit);
    this.#broken = undefined;
  }

  hashKv(wanted: number): Outcome<Iterator<void, Outcome<HashKv>>> {
    const { store } = this.#state;
    const at = wanted <= 0 ? store.revision : wanted;
    const problem = revisionError(store, at);
    return problem === undefined ? ok(heldSteps(this.#state, hashSteps(store, at))) : refused(problem);
  }

  get liveBytes(): number {
    return this.#state.store.liveBytes;
  }

  sizes(): StorageSizes {
    const { liveBytes, keyCount, replacedBytes, valueLog } = this.#state.store;
    const { totalBytes, usedBytes } = this.#storage.size();
    return { totalBytes, usedBytes: usedBytes - valueLog.freedBytes, replacedBytes, liveBytes, keys: keyCount };
  }

  flush(when?: FlushTime): Promise<void> {
    return this.#storage.flush(when);
  }

  #write<T>(body: () => T): T {
    assert(this.#broken === undefined, "no write failed before", { failure: this.#broken });
    try {
      return this.#storage.write(body);
    } catch (error) {
      this.#broken = messageOf(error);
      if (error instanceof AppError) throw error;
      throw new AppError("state.write-failed", `applying to the tables failed: ${messageOf(error)}`, { cause: error });
    }
  }
}
