// The MVCC store: one set of tables, their in-memory state, and the operations on both. Only transactions and
// compactions change it. `settle` writes the deferred rows, so that the tables are consistent when they are committed.
// Every mutating method runs inside one `storage.write`. After a write that threw, discard the object, because its
// memory is ahead of the tables.
import type { DamageListener, OrderedStorage } from "@keelson/ports";
import { assert, crc32c, emptyBytes, text, utf8 } from "@keelson/base";
import { mvccpb, storepb } from "@keelson/wire";
import type { RevisionRecord } from "./contract.ts";
import { dataFormat, readFormat, writeFormat } from "./data-format.ts";
import { eraseSteps, type Erasure } from "./erase.ts";
import type { RevisionLog } from "./revision-log.ts";
import type { PastView } from "./history.ts";
import { runRange, type RangeQuery, type RangeResult } from "./range-query.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";
import { defaultStepSize } from "./limits.ts";
import { SegmentLoader } from "./segment-loader.ts";
import type { Steps, StepSize } from "./steps.ts";
import { metaKey, openTables, type Generation, type Tables } from "./tables.ts";
import { openParts, type StoreParts } from "./store-parts.ts";
import type { StoredRevision } from "./reader/stored-revision.ts";
import { sweepSteps } from "./sweep.ts";
import { keyOf, modRevisionOf, summaryOf } from "./key-value-bytes.ts";
import { undoEvents } from "./undo-log.ts";
import {
  type LeaseChange,
  liveBytesOf,
  WriteTxn,
  type StoreCounters,
  type TxnOptions,
  type TxnOrigin,
} from "./write-txn.ts";

/** The log position and cluster time that a batch has reached. */
export type AppliedPosition = Pick<storepb.MetaRow, "appliedIndex" | "appliedTerm" | "clusterTimeMs">;

/** Why a revision cannot be read. */
export type RevisionProblem = "compacted" | "future";

export interface MvccStoreOptions {
  readonly stepSize?: StepSize | undefined;
  readonly onDamage?: DamageListener | undefined;
}

export class MvccStore {
  readonly tables: Tables;
  readonly log: RevisionLog;
  readonly valueLog: StoreParts["valueLog"];
  readonly reclaimer: StoreParts["reclaimer"];
  readonly scrubber: StoreParts["scrubber"];
  readonly #parts: StoreParts;
  readonly #counters: StoreCounters;
  #compacted: number;
  /** Revisions below this are gone from the event rows. */
  #swept: number;
  #position: AppliedPosition;
  #holds: number[] = [];
  /** A cache of `replacedBytes`. */
  #replaced = { revision: -1, bytes: 0 };
  /** The sweep stops at this revision. */
  sweepLimit = Number.POSITIVE_INFINITY;
  /** The sweep that is under way. */
  #sweeping: Steps | undefined;
  /** Every transaction uses this instance. `#txn` is set while one is open. */
  readonly #reusedTxn: WriteTxn;
  #txn: WriteTxn | undefined;

  /** Tables of an old format must be converted first: old-tables.ts. */
  constructor(
    storage: OrderedStorage,
    generation: Generation,
    { stepSize = defaultStepSize, onDamage }: MvccStoreOptions = {},
  ) {
    const stored = openTables(storage, generation);
    assert(readFormat(stored) === dataFormat, "tables of an old format have been converted");
    const row = stored.meta.get(metaKey);
    this.#parts = openParts(stored, stepSize, onDamage);
    this.tables = this.#parts.tables;
    const meta = row === undefined ? freshMeta : storepb.MetaRow.decode(row);
    const heads = new Map<string, number>();
    for (const { key, value } of this.tables.heads.range(emptyBytes, undefined)) heads.set(text(key), decodeU64(value));
    const { revision, stateHash, liveBytes } = meta;
    this.#counters = { revision, stateHash, liveBytes, heads, headsChanged: new Set() };
    this.#compacted = meta.compactedRevision;
    this.#swept = meta.sweptRevision;
    this.#position = meta;
    this.log = this.#parts.log;
    this.log.lastFinished = revision;
    this.valueLog = this.#parts.valueLog;
    this.reclaimer = this.#parts.reclaimer;
    this.scrubber = this.#parts.scrubber;
    this.#reusedTxn = new WriteTxn(this.#parts, this.#counters);
    // A segment's revisions count as swept before its rows are deleted, so a restart may have come in between.
    const [leftOver] = this.tables.events.range(encodeU64(0), encodeU64(this.#swept), { limit: 1, keysOnly: true });
    if (leftOver !== undefined) this.#sweeping = this.#beginSweep();
  }

  get revision(): number {
    return this.#counters.revision;
  }

  /** -1 before the first compaction. */
  get compactedRevision(): number {
    return this.#compacted;
  }

  /** The oldest revision whose state and later changes the sweep has left, although it may be compacted. */
  get retainedRevision(): number {
    return this.#swept;
  }

  get stateHash(): number {
    return this.#counters.stateHash;
  }

  get heads(): ReadonlyMap<string, number> {
    return this.#counters.heads;
  }

  get position(): AppliedPosition {
    return this.#position;
  }

  get keyCount(): number {
    return this.#parts.counts.total;
  }

  get liveBytes(): number {
    return this.#counters.liveBytes;
  }

  /** The store's metadata row, which is also the head of a dump. */
  meta(): storepb.MetaRow {
    return {
      appliedIndex: this.#position.appliedIndex,
      appliedTerm: this.#position.appliedTerm,
      clusterTimeMs: this.#position.clusterTimeMs,
      revision: this.#counters.revision,
      compactedRevision: this.#compacted,
      stateHash: this.#counters.stateHash,
      sweptRevision: this.#swept,
      liveBytes: this.#counters.liveBytes,
    };
  }

  /** Starts a transaction; only one may be open. Call `commit` next, or discard the store. */
  begin(origin: TxnOrigin, options: TxnOptions = {}): WriteTxn {
    assert(this.#txn === undefined, "transactions are not nested");
    this.#txn = this.#reusedTxn;
    this.#txn.begin(origin, options);
    return this.#txn;
  }

  /** Ends the transaction; true when it made a revision. */
  commit(): boolean {
    const made = this.#reusedTxn.commit();
    this.#txn = undefined;
    return made;
  }

  /** True if the tables have a part of a transaction that a restart interrupted. Nothing may be read until it is undone. */
  get isInterrupted(): boolean {
    return this.#txn === undefined && !this.#parts.undo.isEmpty;
  }

  /** Undoes one step of that transaction, and returns how the leases of its keys change back. */
  undoStep(): readonly LeaseChange[] {
    if (this.#parts.rangeTombstones.sweep(this.log.stepSize.rows)) return [];
    return undoEvents(this.#parts, this.#parts.undo.pop() ?? emptyBytes);
  }

  /** Adds a change that creates no revision, such as a lease or an alarm, to the state hash. */
  foldIntoHash(bytes: Uint8Array): void {
    this.#counters.stateHash = crc32c(bytes, this.#counters.stateHash);
  }

  /** Makes revisions below `revision` unreadable; `sweep` removes their rows later. */
  compact(revision: number): void {
    assert(revision > this.#compacted && revision <= this.revision, "the compaction revision was validated", {
      revision,
    });
    this.#compacted = revision;
    this.foldIntoHash(encodeU64(revision));
  }

  /** Records the position at the end of a batch. */
  reached({ appliedIndex, appliedTerm, clusterTimeMs }: AppliedPosition): void {
    this.#position = { appliedIndex, appliedTerm, clusterTimeMs };
  }

  /** The approximate number of bytes that `settle` will write. */
  get unsettledBytes(): number {
    return this.log.unsettledBytes + this.#parts.records.unsettledBytes;
  }

  /** Writes the deferred rows (events, counts, heads and metadata), which makes the tables consistent. */
  settle(): void {
    this.log.settle();
    this.log.ageCache();
    this.#parts.records.settle();
    this.#parts.rangeTombstones.settle();
    this.#parts.counts.persist();
    for (const resource of this.#counters.headsChanged) {
      this.tables.heads.put(utf8(resource), encodeU64(this.#counters.heads.get(resource) ?? 0));
    }
    this.#counters.headsChanged.clear();
    writeFormat(this.tables);
    this.tables.meta.put(metaKey, storepb.MetaRow.encode(this.meta()));
  }

  /** Whether a revision can be read; 0 or less means the current one and always can. */
  checkRevision(revision: number): RevisionProblem | undefined {
    if (revision <= 0) return undefined;
    if (revision > this.revision) return "future";
    return revision < this.#compacted ? "compacted" : undefined;
  }

  /** The encoded key-value in the tables, with the changes of an open transaction. Only that transaction may ask. */
  get(key: Uint8Array): Uint8Array | undefined {
    const stored = this.tables.current.get(key);
    return stored === undefined ? undefined : this.log.whole(stored);
  }

  /** As `get`, for the key's mod revision, without reading its value; undefined when it does not exist. */
  modRevision(key: Uint8Array): number | undefined {
    const stored = this.tables.current.get(key);
    return stored === undefined ? undefined : modRevisionOf(stored);
  }

  /** Answers a query without a pause, at a revision that `checkRevision` allows. */
  range(query: RangeQuery, revision: number): RangeResult {
    return runRange(this.viewAt(revision > 0 ? revision : this.revision), query);
  }

  /** A view of a revision that `checkRevision` allows. Inside a transaction, its `readRevision` is allowed too. */
  viewAt(revision: number): PastView {
    const isCurrent = (): boolean => revision === (this.#txn?.readRevision ?? this.revision);
    return { tables: this.tables, log: this.log, counts: this.#parts.counts, revision, isCurrent };
  }

  readRevision(revision: number): RevisionRecord | undefined {
    if (revision < Math.max(this.#compacted, 1) || revision > this.revision) return undefined;
    return this.log.record(revision);
  }

  /** Undefined if the log has no such revision, or it has been swept. A compacted one may still be there. */
  openRevision(revision: number): StoredRevision | undefined {
    const found = revision < Math.max(this.#swept, 1) ? undefined : this.openRevisionFrom(revision);
    return found?.revision === revision ? found : undefined;
  }

  /** The first revision from `from` on, which must not be swept. A restore leaves a gap in the revisions. */
  openRevisionFrom(from: number): StoredRevision | undefined {
    const found = from > this.revision ? undefined : this.log.openFrom(from);
    return found !== undefined && found.revision <= this.revision ? found : undefined;
  }

  /** Revisions >= `from`, in order, at most `limit` and `bytesMax` (at least one). */
  scanRevisions(from: number, limit: number, bytesMax?: number): RevisionRecord[] {
    assert(from >= this.#swept, "the first revision asked for is not swept", { from, swept: this.#swept });
    return this.log.records(from, limit, bytesMax);
  }

  /** Keeps the revisions from `from` on from being swept. Returns a function that releases them. */
  hold(from = this.#compacted): () => void {
    this.#holds.push(from);
    let held = true;
    return () => {
      if (held) this.#holds.splice(this.#holds.indexOf(from), 1);
      held = false;
    };
  }

  /** Bytes of the values that the compacted revision replaced. Only a later compaction frees them. */
  get replacedBytes(): number {
    const revision = this.#compacted;
    if (this.#replaced.revision !== revision)
      this.#replaced = { revision, bytes: this.openRevision(revision)?.measureReplaced() ?? 0 };
    return this.#replaced.bytes;
  }

  get sweepPending(): boolean {
    if (!this.#parts.rangeTombstones.isEmpty) return true;
    return this.#sweeping !== undefined || this.#swept < this.#sweepEnd();
  }

  /** Removes at most about `maxRows` compacted rows, and fewer once `mustPause` is true; inside `write`. */
  sweep(maxRows: number, mustPause?: () => boolean): void {
    // These go first, here and in `undoStep`, because changing their keys one by one would cut them into many.
    if (this.#parts.rangeTombstones.sweep(maxRows, mustPause)) return;
    this.log.settle();
    const steps = (this.#sweeping ??= this.#beginSweep());
    for (let rows = 0; rows < maxRows && this.#sweeping !== undefined; rows++) {
      if (steps.next().done === true) this.#sweeping = undefined;
      if (mustPause?.() === true) return;
    }
  }

  /** Overwrites a key's past values. Each step runs inside a write. */
  erase(erasure: Erasure): Generator<void, void> {
    return eraseSteps(this.#parts, erasure);
  }

  /** Loads a resource's head. Load heads and rows in any number of writes, then call `load` in the last one. */
  loadHead(resource: string, revision: number): void {
    this.#counters.heads.set(resource, revision);
    this.#counters.headsChanged.add(resource);
  }

  /** Loads a current key-value. Keys may come in any order, each once. */
  loadCurrent(bytes: Uint8Array): mvccpb.KeyValue {
    const kv = mvccpb.KeyValue.decode(bytes);
    const key = new Uint8Array(kv.key);
    this.tables.current.put(key, this.log.values.load(bytes, "current"));
    this.#parts.counts.added(key);
    this.#counters.liveBytes += liveBytesOf(key, kv.value.length);
    return kv;
  }

  /** Loads consecutive plain revisions, which must arrive in order. Throws AppError `mvcc.bad-segment`. */
  loadEvents(run: Uint8Array): number {
    const loader = this.beginLoadingEvents();
    loader.push(run);
    return loader.finish();
  }

  /** `loadEvents` for a run that arrives in pieces. One of 4 GiB or more needs its length in `runBytes`. */
  beginLoadingEvents(runBytes?: number): SegmentLoader {
    return new SegmentLoader(this.#parts, runBytes);
  }

  /** Loads a key-value without recording history, replacing the key's current value if it has one. */
  replaceCurrent(bytes: Uint8Array): LeaseChange {
    const { key, from } = this.dropCurrent(keyOf(bytes));
    return { key, from, to: this.loadCurrent(bytes).lease };
  }

  /** Loads a deletion without recording history. */
  dropCurrent(key: Uint8Array): LeaseChange {
    const stored = this.tables.current.get(key);
    if (stored === undefined) return { key, from: 0n, to: 0n };
    this.log.values.delete(stored);
    this.tables.current.delete(key);
    this.#parts.counts.removed(key);
    const { valueLength, lease } = summaryOf(stored);
    this.#counters.liveBytes -= liveBytesOf(key, valueLength);
    return { key, from: lease, to: 0n };
  }

  /** Sets the current revision, so that the next transaction creates `revision + 1`. */
  skipTo(revision: number): void {
    assert(revision >= this.revision, "the revision never decreases", { revision });
    this.#counters.revision = revision;
  }

  /** Adopts a dump's metadata and persists it. `firstRevision` is where the dump's revisions begin. */
  load(meta: storepb.MetaRow, firstRevision = Math.max(meta.compactedRevision, 0)): void {
    assert(meta.liveBytes === this.#counters.liveBytes, "a dump's live bytes match its keys", {
      said: meta.liveBytes,
      loaded: this.#counters.liveBytes,
    });
    this.#counters.revision = meta.revision;
    this.#counters.stateHash = meta.stateHash;
    this.#compacted = meta.compactedRevision;
    this.#swept = firstRevision;
    this.reached(meta);
    this.settle();
  }

  #beginSweep(): Steps {
    return sweepSteps(this.#parts, {
      end: () => Math.max(this.#swept, this.#sweepEnd()),
      reached: (revision) => (this.#swept = Math.max(this.#swept, revision)),
    });
  }

  #sweepEnd(): number {
    return Math.min(this.#compacted, this.sweepLimit, ...this.#holds);
  }
}

/** An empty store is at revision 1. */
const freshMeta: storepb.MetaRow = { ...storepb.MetaRow.decode(emptyBytes), revision: 1, compactedRevision: -1 };
