// The API server's copy of the store: every key, at one revision, with recent history per resource. It is fed in
// order and without gaps by the event log or the store's watch; everything here is synchronous.
import { text } from "@keelson/base";
import { erasuresPrefix, erasuresResource, mvccpb, resourceOfKey } from "@keelson/wire";
import type { RevisionRecord, storepb } from "@keelson/wire";
import type { Clock, Timer } from "@keelson/ports";
import { CachedObject } from "./cached-object.ts";
import { Collection } from "./collection.ts";
import { OwnWrites } from "./own-writes.ts";
import { ParsedObjects } from "./parsed-objects.ts";

export type SnapshotEntry = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly modRevision: number;
  readonly createRevision: number;
};

type Waiter = { readonly revision: number; readonly settle: (reached: boolean) => void; readonly timer: Timer };

type RevisionListener = (revision: storepb.StoredRevision | undefined) => void;

export class WatchCache {
  readonly #clock: Clock;
  #revision = 0;
  #collections = new Map<string, Collection>();
  /** A resource without a collection has not changed after this revision. */
  #historyStart = 0;
  readonly #waiters = new Set<Waiter>();
  readonly #listeners = new Set<() => void>();
  readonly #revisionListeners = new Set<RevisionListener>();
  readonly #parsed = new ParsedObjects();
  readonly ownWrites = new OwnWrites();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Everything up to here has been applied; 0 before the first snapshot. */
  get revision(): number {
    return this.#revision;
  }

  get ready(): boolean {
    return this.#revision > 0;
  }

  /** The objects of one resource; an empty collection if there are none. */
  collection(name: string): Collection {
    let collection = this.#collections.get(name);
    if (collection === undefined) {
      collection = new Collection(name, this.#historyStart);
      this.#collections.set(name, collection);
    }
    return collection;
  }

  /** Drops a collection with its history, unless it has objects or watchers. Earlier changes then come from the store. */
  dropIfUnused({ name, objects, watchers, lastRevision }: Collection): void {
    if (objects.size > 0 || !watchers.isEmpty) return;
    this.#collections.delete(name);
    this.#historyStart = Math.max(this.#historyStart, lastRevision);
  }

  collections(): Iterable<Collection> {
    return this.#collections.values();
  }

  /**
   * Replaces the contents with a snapshot. Entries are copied, because they are views into large network buffers.
   * Existing watchers end when they find their collection replaced.
   */
  reset(entries: Iterable<SnapshotEntry>, revision: number): void {
    const before = this.#collections;
    this.#collections = new Map();
    this.#historyStart = revision;
    // A restored store may lack writes that it had acknowledged, and use their revisions again.
    this.ownWrites.clear();
    for (const entry of entries) {
      const collection = this.collection(resourceOfKey(entry.key));
      const key = entry.key.slice();
      const parts = { parsed: this.#parsedOf(collection) };
      collection.objects.set(
        key,
        new CachedObject(key, entry.value.slice(), entry.modRevision, entry.createRevision, parts),
      );
    }
    for (const listener of this.#revisionListeners) listener(undefined);
    this.#advance(revision);
    for (const collection of before.values()) collection.watchers.wakeAll();
  }

  /** Custom resources stay parsed, because webhook conversions are cached by object identity. */
  #parsedOf({ name }: Collection): ParsedObjects | undefined {
    return name.includes(".") ? undefined : this.#parsed;
  }

  /** Applies the next revision. Its keys and values are copied too. */
  apply(record: RevisionRecord): void {
    const nowMs = this.#clock.monoMs();
    const touched = new Set<Collection>();
    const cause = record.cause === undefined ? undefined : text(record.cause);
    const { revision } = record;
    const described = this.#revisionListeners.size === 0 ? undefined : this.#describe(record);
    for (const { type, key, value, createRevision } of record.events) {
      const collection = this.collection(resourceOfKey(key));
      touched.add(collection);
      if (collection.name === erasuresResource) {
        const erased = key.subarray(erasuresPrefix.length);
        this.#collections.get(resourceOfKey(erased))?.forget(erased);
      }
      if (type === "put") {
        const ownKey = collection.objects.get(key)?.key ?? key.slice();
        const own = this.ownWrites.take(ownKey, value);
        const parts = { cause, object: own?.at(revision), parsed: this.#parsedOf(collection) };
        collection.put(new CachedObject(ownKey, own?.value ?? value.slice(), revision, createRevision, parts), nowMs);
      } else collection.remove(key, revision, nowMs);
    }
    for (const listener of this.#revisionListeners) listener(described);
    this.#advance(revision);
    for (const collection of touched) collection.watchers.wakeAffected();
  }

  /** Adds the values that a record is about to replace. The cache does not know their versions and leases. */
  #describe({ revision, cause, events }: RevisionRecord): storepb.StoredRevision | undefined {
    if (cause === undefined) return undefined;
    const described = events.map(({ type, ...kv }) => {
      const old = this.collection(resourceOfKey(kv.key)).objects.get(kv.key);
      return {
        type: type === "put" ? mvccpb.EventType.PUT : mvccpb.EventType.DELETE,
        kv: {
          ...kv,
          key: new Uint8Array(kv.key),
          value: new Uint8Array(kv.value),
          version: type === "put" ? kv.version : 0,
        },
        prevKv: old && {
          key: old.key,
          value: old.value,
          createRevision: old.createRevision,
          modRevision: old.revision,
          version: 0,
          lease: 0n,
        },
      };
    });
    return { revision, cause: new Uint8Array(cause), events: described };
  }

  /** The listener gets each revision, or undefined for a snapshot and for a revision that came without its cause. */
  onRevision(listener: RevisionListener): () => void {
    this.#revisionListeners.add(listener);
    return () => this.#revisionListeners.delete(listener);
  }

  /** True as soon as everything up to `revision` has been applied; false after `timeoutMs`. */
  reached(revision: number, timeoutMs: number): Promise<boolean> {
    if (this.#revision >= revision && this.ready) return Promise.resolve(true);
    return new Promise((resolve) => {
      const waiter: Waiter = {
        revision,
        settle: (reached) => {
          this.#waiters.delete(waiter);
          waiter.timer.cancel();
          resolve(reached);
        },
        timer: this.#clock.after(timeoutMs, () => waiter.settle(false)),
      };
      this.#waiters.add(waiter);
    });
  }

  /** Runs after every applied revision; must not throw. */
  onAdvance(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #advance(revision: number): void {
    this.#revision = revision;
    for (const waiter of this.#waiters) if (waiter.revision <= revision) waiter.settle(true);
    for (const listener of this.#listeners) listener();
  }
}
