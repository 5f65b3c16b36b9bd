// A write transaction. All its changes share one revision, each with its own sub-revision. Changes go to the tables and
// the revision log immediately, so later reads in the transaction see them. The store's revision advances at `commit`,
// unless nothing changed. Each store reuses one instance.
//
// A transaction that was begun with `mayPause` can span several storage writes. Readers do not see it until `commit`,
// because they read at the store's revision (history.ts), and a crash does not leave a part of it (undo-log.ts).
import { assert, crc32c, emptyBytes, keyAfter, must } from "@keelson/base";
import { resourceOfKey } from "@keelson/wire";
import type { KeyBounds } from "./contract.ts";
import { copyOfKey, keyOf, type KeyValueFields, type KeyValueSummary, summaryOf } from "./key-value-bytes.ts";
import { liveBytesPerKey } from "./limits.ts";
import type { RangeTombstone } from "./range-tombstones.ts";
import { recordHeadBytes } from "./segment.ts";
import type { OpenSegment, PreviousHead } from "./open-segment.ts";
import type { StoreParts } from "./store-parts.ts";

/** What a transaction changes besides rows; owned by the store. They change only at `commit`. */
export interface StoreCounters {
  revision: number;
  stateHash: number;
  liveBytes: number;
  readonly heads: Map<string, number>;
  /** Resources whose new head is not stored yet. */
  readonly headsChanged: Set<string>;
}

export interface TxnOrigin {
  readonly term: number;
  readonly cause: Uint8Array;
}

export interface TxnOptions {
  /** Whether `pause` may be called. */
  readonly mayPause?: boolean;
  /** A change of other state that is part of the transaction, to be added to the state hash before its events. */
  readonly alsoHashed?: Uint8Array;
}

export type PutInput = Pick<KeyValueFields, "key" | "value" | "lease">;

export interface LeaseChange {
  readonly key: Uint8Array;
  readonly from: bigint;
  readonly to: bigint;
}

export class WriteTxn {
  readonly #parts: StoreParts;
  readonly #segment: OpenSegment;
  readonly #counters: StoreCounters;
  /** The resources that were touched, in order, and the same as a set once there are several. */
  #previous: PreviousHead[] = [];
  #resources: Set<string> | undefined;
  #hashBefore = 0;
  #liveBytes = 0;
  /** The bytes of the record that the undo log has; undefined if the transaction may not pause. */
  #savedBytes: number | undefined;
  #revision = 0;
  #origin: TxnOrigin = { term: 0, cause: emptyBytes };
  #events = 0;
  #leaseChanges: LeaseChange[] = [];

  constructor(parts: StoreParts, counters: StoreCounters) {
    this.#parts = parts;
    this.#segment = parts.log.writer;
    this.#counters = counters;
  }

  /** The revision this transaction makes if it changes anything. */
  get revision(): number {
    return this.#revision;
  }

  /** The revision reads inside the transaction see. */
  get readRevision(): number {
    return this.#events > 0 ? this.#revision : this.#revision - 1;
  }

  get mayPause(): boolean {
    return this.#savedBytes !== undefined;
  }

  begin(origin: TxnOrigin, { mayPause = false, alsoHashed }: TxnOptions): void {
    const { revision, stateHash, liveBytes } = this.#counters;
    this.#origin = origin;
    this.#revision = revision + 1;
    this.#events = 0;
    this.#previous = [];
    this.#resources = undefined;
    this.#hashBefore = alsoHashed === undefined ? stateHash : crc32c(alsoHashed, stateHash);
    this.#liveBytes = liveBytes;
    this.#savedBytes = mayPause ? recordHeadBytes : undefined;
    // During a pause the earlier revisions must be stored without this one, so they cannot share its segment.
    if (mayPause) this.#parts.log.closeSegment();
    this.#parts.log.begin(this.#revision, this.#hashBefore);
  }

  /** Ends a step. The storage may then commit what the transaction has changed so far. */
  pause(): void {
    assert(this.#savedBytes !== undefined, "the transaction may pause");
    const record = must(this.#segment.openRecord, "a record is open");
    if (record.length > this.#savedBytes) this.#parts.undo.push(record.slice(this.#savedBytes));
    this.#savedBytes = record.length;
  }

  /** The keys that have changed their lease since the last call, in order; 0n is no lease. */
  takeLeaseChanges(): readonly LeaseChange[] {
    const changes = this.#leaseChanges;
    if (changes.length > 0) this.#leaseChanges = [];
    return changes;
  }

  /** Puts a key. A transaction puts a key at most once. */
  put({ key, value, lease }: PutInput): void {
    const before = this.#current(key);
    const modRevision = this.#revision;
    const createRevision = before?.createRevision ?? modRevision;
    const version = (before?.version ?? 0) + 1;
    this.#put({ key, createRevision, modRevision, version, value, lease }, before);
  }

  /** Imports a key-value of this revision from another store, unchanged. */
  take(kv: KeyValueFields): void {
    this.#put(kv, this.#current(kv.key));
  }

  /** Removes the keys of a range in key order, and yields each stored key-value. The caller may pause after any. */
  *deleteRange({ from, to }: KeyBounds): Generator<Uint8Array, void> {
    const limit = this.#parts.log.stepSize.rows;
    let covering: RangeTombstone | undefined;
    for (let next = from; ;) {
      const page: Uint8Array[] = [];
      this.#parts.tables.current.visit(next, to, (stored) => page.push(stored) < limit);
      for (const value of page) {
        const key = copyOfKey(value);
        if (page.length === limit) covering = this.#parts.rangeTombstones.delete(key, this.#revision, covering);
        else this.#deleteRows(key);
        this.#recordDeletion(key, value);
        yield value;
      }
      const last = page[limit - 1];
      if (last === undefined) return;
      next = keyAfter(keyOf(last));
    }
  }

  /** Removes one key, and returns its stored key-value; undefined if there was none. */
  delete(key: Uint8Array): Uint8Array | undefined {
    const before = this.#parts.tables.current.get(key);
    if (before === undefined) return undefined;
    this.#deleteRows(this.#recordDeletion(key, before));
    return before;
  }

  /** Ends the transaction; true when it made a revision. */
  commit(): boolean {
    const counters = this.#counters;
    if (this.#events === 0) {
      this.#segment.abandon();
      counters.stateHash = this.#hashBefore;
      return false;
    }
    const { term, cause } = this.#origin;
    counters.stateHash = this.#parts.log.commit({ term, cause, previous: this.#previous });
    counters.revision = this.#revision;
    counters.liveBytes = this.#liveBytes;
    for (const { resource } of this.#previous) {
      counters.heads.set(resource, this.#revision);
      counters.headsChanged.add(resource);
    }
    this.#parts.undo.finish(this.#revision);
    return true;
  }

  get #segmentFirst(): number {
    return must(this.#segment.first, "a record is open");
  }

  #current(key: Uint8Array): KeyValueSummary | undefined {
    const stored = this.#parts.tables.current.get(key);
    return stored && summaryOf(stored);
  }

  #put(kv: KeyValueFields, before: KeyValueSummary | undefined): void {
    const { key, value, lease } = kv;
    const kvBytes = this.#segment.event(false, kv, before?.stored);
    this.#parts.tables.current.put(key, kvBytes);
    this.#parts.history.add(key, kv.version, this.#segmentFirst);
    if (before === undefined) {
      this.#parts.counts.added(key);
      this.#parts.history.addCreation(key);
    } else this.#liveBytes -= liveBytesOf(key, before.valueLength);
    this.#liveBytes += liveBytesOf(key, value.length);
    const leaseBefore = before?.lease ?? 0n;
    if (leaseBefore !== lease) this.#leaseChanges.push({ key: keyOf(kvBytes), from: leaseBefore, to: lease });
    this.#touched(key);
  }

  #deleteRows(key: Uint8Array): void {
    this.#parts.tables.current.delete(key);
    this.#parts.history.addDeletion(key, this.#revision);
  }

  /** Returns the event's copy of the key, which a table may keep. */
  #recordDeletion(key: Uint8Array, before: Uint8Array): Uint8Array {
    const revision = this.#revision;
    const kv = { key, createRevision: 0, modRevision: revision, version: 0, value: emptyBytes, lease: 0n };
    const ownKey = keyOf(this.#segment.event(true, kv, before));
    this.#parts.counts.removed(ownKey);
    const { valueLength, lease } = summaryOf(before);
    this.#liveBytes -= liveBytesOf(key, valueLength);
    if (lease !== 0n) this.#leaseChanges.push({ key: ownKey, from: lease, to: 0n });
    this.#touched(key);
    return ownKey;
  }

  #touched(key: Uint8Array): void {
    this.#events++;
    const resource = resourceOfKey(key);
    const previous = this.#previous;
    if (previous.length > 0) {
      if (previous.at(-1)?.resource === resource) return;
      this.#resources ??= new Set(previous.map((head) => head.resource));
      if (this.#resources.has(resource)) return;
      this.#resources.add(resource);
    }
    previous.push({ resource, revision: this.#counters.heads.get(resource) ?? 0 });
  }
}

/** The accounted size of a current key. It is the same on every member, whatever its storage engine. */
export function liveBytesOf(key: Uint8Array, valueLength: number): number {
  return liveBytesPerKey + key.length + valueLength;
}
