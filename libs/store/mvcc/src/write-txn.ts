// A write transaction. All its changes share one revision, each with its own sub-revision. Changes go to the tables and
// the event log immediately, so later reads in the transaction see them. The store's revision advances at `commit`,
// unless nothing changed. Each store reuses one instance, always inside one storage write.
import { resourceOfKey } from "@keelson/wire";
import type { EventLog } from "./event-log.ts";
import type { HistoryIndex } from "./history-index.ts";
import type { KeyCounts } from "./key-counts.ts";
import { type KeyValueFields, type KeyValueFront, keyOf, leaseOf, readFront } from "./key-value-bytes.ts";
import { liveBytesPerKey } from "./limits.ts";
import { encodeU64 } from "./row-keys.ts";
import type { PreviousHead } from "./segment-writer.ts";
import type { StoreParts } from "./store-parts.ts";
import type { Tables } from "./tables.ts";

/** What a transaction changes besides rows; owned by the store. */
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

export interface PutInput {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint;
}

export interface LeaseChange {
  readonly key: Uint8Array;
  readonly from: bigint;
  readonly to: bigint;
}

export class WriteTxn {
  readonly #tables: Tables;
  readonly #log: EventLog;
  readonly #history: HistoryIndex;
  readonly #counts: KeyCounts;
  readonly #counters: StoreCounters;
  readonly #front: KeyValueFront = {
    createRevision: 0,
    modRevision: 0,
    version: 0,
    keyLength: 0,
    valueLength: 0,
    hasLease: false,
  };
  #previous: PreviousHead[] = [];
  #revision = 0;
  #origin: TxnOrigin = { term: 0, cause: nothing };
  #events = 0;
  /** Keys that changed the lease they are attached to, in order; 0n is no lease. */
  leaseChanges: LeaseChange[] = [];

  constructor({ tables, log, history, counts }: StoreParts, counters: StoreCounters) {
    this.#tables = tables;
    this.#log = log;
    this.#history = history;
    this.#counts = counts;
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

  begin(origin: TxnOrigin): void {
    this.#origin = origin;
    this.#revision = this.#counters.revision + 1;
    this.#events = 0;
    this.#previous = [];
    if (this.leaseChanges.length > 0) this.leaseChanges = [];
    this.#log.begin(this.#revision, this.#counters.stateHash);
  }

  /** Sets a key; returns its encoded key-value before. */
  put(input: PutInput): Uint8Array | undefined {
    const stored = this.#tables.current.get(input.key);
    const before = stored === undefined ? undefined : this.#log.whole(stored);
    this.set(input);
    return before;
  }

  /** As `put`, without reading the previous value. A transaction sets a key at most once. */
  set({ key, value, lease }: PutInput): void {
    const before = this.#tables.current.get(key);
    const front = this.#front;
    if (before !== undefined) readFront(before, front);
    const modRevision = this.#revision;
    const createRevision = before === undefined ? modRevision : front.createRevision;
    const version = before === undefined ? 1 : front.version + 1;
    this.#set({ key, createRevision, modRevision, version, value, lease }, before);
  }

  /** Imports a key-value of this revision from another store, unchanged. */
  take(kv: KeyValueFields): void {
    const before = this.#tables.current.get(kv.key);
    if (before !== undefined) readFront(before, this.#front);
    this.#set(kv, before);
  }

  /** Removes the keys of a range in key order; returns their encoded key-values before. */
  deleteRange(from: Uint8Array, to: Uint8Array | undefined): Uint8Array[] {
    return this.#deleteRange(from, to).map(this.#log.whole);
  }

  /** As `deleteRange`, without reading the values; returns the number of keys. */
  dropRange(from: Uint8Array, to: Uint8Array | undefined): number {
    return this.#deleteRange(from, to).length;
  }

  /** Removes one key; returns its encoded key-value before, undefined if there was none. */
  delete(key: Uint8Array): Uint8Array | undefined {
    const before = this.#tables.current.get(key);
    if (before === undefined) return undefined;
    this.#delete(key, before);
    return this.#log.whole(before);
  }

  /** As `delete`, without reading the value; returns whether the key existed. */
  drop(key: Uint8Array): boolean {
    const before = this.#tables.current.get(key);
    if (before !== undefined) this.#delete(key, before);
    return before !== undefined;
  }

  /** Ends the transaction; true when it made a revision. */
  commit(): boolean {
    if (this.#events === 0) {
      this.#log.abandon();
      return false;
    }
    const { term, cause } = this.#origin;
    this.#counters.stateHash = this.#log.commit({ term, cause, previous: this.#previous });
    this.#counters.revision = this.#revision;
    return true;
  }

  /** `#front` must hold the fields of `before`. */
  #set(kv: KeyValueFields, before: Uint8Array | undefined): void {
    const { key, value, lease } = kv;
    const front = this.#front;
    const kvBytes = this.#log.event(false, kv, before);
    this.#tables.current.put(key, kvBytes);
    this.#history.add(key, kv.version, this.#log.openFirst);
    if (before === undefined) this.#created(key);
    else this.#counters.liveBytes -= liveBytesPerKey + front.keyLength + front.valueLength;
    this.#counters.liveBytes += liveBytesPerKey + key.length + value.length;
    const leaseBefore = before !== undefined && front.hasLease ? leaseOf(before) : 0n;
    if (leaseBefore !== lease) this.leaseChanges.push({ key: keyOf(kvBytes), from: leaseBefore, to: lease });
    this.#touched(key);
  }

  #deleteRange(from: Uint8Array, to: Uint8Array | undefined): Uint8Array[] {
    const deleted = [...this.#tables.current.range(from, to)];
    for (const { key, value } of deleted) this.#delete(key, value);
    return deleted.map((entry) => entry.value);
  }

  #delete(key: Uint8Array, before: Uint8Array): void {
    const front = this.#front;
    readFront(before, front);
    const revision = this.#revision;
    const kv = { key, createRevision: 0, modRevision: revision, version: 0, value: nothing, lease: 0n };
    const ownKey = keyOf(this.#log.event(true, kv, before));
    this.#tables.current.delete(ownKey);
    this.#counts.removed(ownKey);
    this.#counters.liveBytes -= liveBytesPerKey + front.keyLength + front.valueLength;
    this.#history.add(key, 0, this.#log.openFirst);
    this.#tables.graves.put(ownKey, encodeU64(revision));
    if (front.hasLease) this.leaseChanges.push({ key: ownKey, from: leaseOf(before), to: 0n });
    this.#touched(key);
  }

  #created(key: Uint8Array): void {
    const { graves } = this.#tables;
    this.#counts.added(key);
    if (graves.get(key) !== undefined) graves.delete(key);
  }

  #touched(key: Uint8Array): void {
    this.#events++;
    const { heads, headsChanged } = this.#counters;
    const resource = resourceOfKey(key);
    const revision = heads.get(resource) ?? 0;
    if (revision === this.#revision) return;
    this.#previous.push({ resource, revision });
    heads.set(resource, this.#revision);
    headsChanged.add(resource);
  }
}

const nothing = new Uint8Array(0);

/** The accounted size of a current key. It is the same on every member, whatever its storage engine. */
export function liveBytesOf(kv: { readonly key: Uint8Array; readonly value: Uint8Array }): number {
  return liveBytesPerKey + kv.key.length + kv.value.length;
}
