// The objects of one informer with their indexes. Lists come back in key order; objects are shared, not copied.
import { keyOf, type Change, type ChangeOrigin, type ObjectKey, type ObjectLike } from "@keelson/api";
import { assert, Deque } from "@keelson/base";
import { tombstoneAgeMs, tombstonesMax } from "./limits.ts";
import { shareWith } from "./share.ts";
import { SortedStore } from "./sorted-store.ts";

export type IndexFunction<T> = (object: T) => readonly string[];

export class ObjectStore<T extends ObjectLike> {
  readonly #objects = new SortedStore<T>();
  readonly #indexes = new Map<string, Index<T>>();
  readonly #seenMs = new Map<ObjectKey, number>();
  /** Uids of deleted objects, oldest first. */
  readonly #gone = new Set<string>();
  /** The same UIDs, oldest first. */
  readonly #tombstones = new Deque<{ readonly uid: string; readonly atMs: number }>();
  readonly #monoMs: () => number;
  readonly #isSharing: boolean;
  /** Objects that arrive together tend to be alike: created from one template, or reporting the same status. */
  #latest: T | undefined;

  /** `monoMs` is the clock used to timestamp arrivals. Without `isSharing`, it does not look for equal parts of objects. */
  constructor(monoMs: () => number, { isSharing = true } = {}) {
    this.#isSharing = isSharing;
    this.#monoMs = monoMs;
    this.addIndex("namespace", (object) => [object.metadata?.namespace ?? ""]);
    this.addIndex("owner", (object) => {
      const owner = object.metadata?.ownerReferences?.find((reference) => reference.controller === true);
      return owner === undefined ? [] : [owner.uid];
    });
  }

  /** Adding an index that is already there keeps the first. */
  addIndex(name: string, values: IndexFunction<T>): void {
    if (this.#indexes.has(name)) return;
    const index: Index<T> = { values, buckets: new Map() };
    this.#indexes.set(name, index);
    for (const [key, object] of this.#objects.entries()) insert(index, index.values(object), key, object);
  }

  get size(): number {
    return this.#objects.size;
  }

  keys(): IterableIterator<ObjectKey> {
    return this.#objects.keys();
  }

  get(key: ObjectKey): T | undefined {
    return this.#objects.get(key);
  }

  /** When the current version of an object arrived. */
  seenMs(key: ObjectKey): number | undefined {
    return this.#seenMs.get(key);
  }

  /** True when the object with this uid was here and is gone (within `tombstonesMax` and `tombstoneAgeMs`). */
  gone(uid: string): boolean {
    return this.#gone.has(uid);
  }

  list(namespace?: string): readonly T[] {
    if (namespace !== undefined) return this.by("namespace", namespace);
    return this.#objects.list();
  }

  by(name: string, value: string): readonly T[] {
    const index = this.#indexes.get(name);
    assert(index !== undefined, "the index is declared", { name });
    return index.buckets.get(value)?.list() ?? [];
  }

  put(key: ObjectKey, object: T, origin: ChangeOrigin): Change<T> {
    const previous = this.#objects.get(key);
    if (this.#isSharing)
      shareWith(object, previous === undefined ? this.#latest : { ...previous, status: statusOf(this.#latest) });
    this.#latest = object;
    this.#objects.set(key, object);
    this.#seenMs.set(key, this.#monoMs());
    this.#addTombstone(previous, object.metadata?.uid);
    for (const index of this.#indexes.values()) {
      const values = index.values(object);
      if (previous !== undefined) remove(index, key, previous, values);
      insert(index, values, key, object);
    }
    return previous === undefined
      ? { kind: "added", key, object, previous: undefined, ...origin }
      : { kind: "updated", key, object, previous, ...origin };
  }

  /** Undefined if the key was absent. `isLost` means that the object is not known to have been deleted. */
  delete(key: ObjectKey, origin: ChangeOrigin, isLost = false): Change<T> | undefined {
    const previous = this.#objects.get(key);
    if (previous === undefined) return undefined;
    this.#objects.delete(key);
    this.#seenMs.delete(key);
    if (!isLost) this.#addTombstone(previous, undefined);
    for (const index of this.#indexes.values()) remove(index, key, previous, []);
    return { kind: "deleted", key, object: undefined, previous, ...origin };
  }

  /** Records a tombstone for `previous`, unless it is replaced by an object with the same UID. */
  #addTombstone(previous: T | undefined, uidNow: string | undefined): void {
    const uid = previous?.metadata?.uid;
    if (uid === undefined || uid === uidNow) return;
    this.#gone.add(uid);
    const atMs = this.#monoMs();
    this.#tombstones.pushBack({ uid, atMs });
    while (this.#tombstones.size > tombstonesMax || atMs - this.#tombstones.at(0).atMs > tombstoneAgeMs) {
      this.#gone.delete(this.#tombstones.at(0).uid);
      this.#tombstones.popFront();
    }
  }

  /** Drops all objects without recording them as deleted. */
  *lose(revision: number): Generator<Change<T>> {
    for (const key of [...this.#objects.keys()]) {
      const lost = this.delete(key, { revision }, true);
      if (lost !== undefined) yield lost;
    }
  }

  /** Applies and yields, one at a time, the changes that make the store equal to `items`. */
  *replace(items: readonly T[], revision: number): Generator<Change<T>> {
    const wanted = new Map(items.map((item) => [keyOf(item), item]));
    for (const key of [...this.#objects.keys()]) {
      const present = this.#objects.get(key);
      const next = wanted.get(key);
      // The same name with a different UID is a different object: emit a delete for the old one.
      if (next !== undefined && next.metadata?.uid === present?.metadata?.uid) continue;
      const gone = this.delete(key, { revision });
      if (gone !== undefined) yield gone;
    }
    for (const [key, item] of wanted) {
      const present = this.#objects.get(key);
      if (present?.metadata?.resourceVersion === item.metadata?.resourceVersion && present !== undefined) continue;
      yield this.put(key, item, { revision });
    }
  }
}

function statusOf(object: object | undefined): unknown {
  return object !== undefined && "status" in object ? object.status : undefined;
}

type Index<T> = { readonly values: IndexFunction<T>; readonly buckets: Map<string, SortedStore<T>> };

function insert<T>(index: Index<T>, values: readonly string[], key: ObjectKey, object: T): void {
  for (const value of values) {
    let bucket = index.buckets.get(value);
    if (bucket === undefined) index.buckets.set(value, (bucket = new SortedStore<T>()));
    bucket.set(key, object);
  }
}

/** Removes the key from all buckets except those in `staying`. */
function remove<T>(index: Index<T>, key: ObjectKey, object: T, staying: readonly string[]): void {
  for (const value of index.values(object)) {
    const bucket = staying.includes(value) ? undefined : index.buckets.get(value);
    if (bucket === undefined) continue;
    bucket.delete(key);
    if (bucket.size === 0) index.buckets.delete(value);
  }
}
