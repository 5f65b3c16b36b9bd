// A map of objects that lists them in key order. The order is maintained incrementally, because a controller may list
// ten thousand pods after every few changes.
import type { ObjectKey } from "@keelson/api";
import { firstPassing } from "@keelson/base";

export class SortedStore<T> {
  readonly #objects = new Map<ObjectKey, T>();
  /** The last list with its keys, and the keys that changed since. Undefined until a list is asked for. */
  #listed: Listed<T> | undefined;

  get size(): number {
    return this.#objects.size;
  }

  keys(): MapIterator<ObjectKey> {
    return this.#objects.keys();
  }

  entries(): MapIterator<[ObjectKey, T]> {
    return this.#objects.entries();
  }

  get(key: ObjectKey): T | undefined {
    return this.#objects.get(key);
  }

  set(key: ObjectKey, object: T): void {
    this.#objects.set(key, object);
    this.#note(key);
  }

  delete(key: ObjectKey): void {
    if (this.#objects.delete(key)) this.#note(key);
  }

  /** In key order; the same array until something changes. */
  list(): readonly T[] {
    const before = this.#listed ?? { keys: [], objects: [], changed: new Set(this.#objects.keys()) };
    this.#listed = before.changed.size === 0 ? before : this.#merged(before);
    return this.#listed.objects;
  }

  /** Once an eighth of a list is outdated, it is dropped, so that it does not retain old objects. */
  #note(key: ObjectKey): void {
    const listed = this.#listed;
    if (listed !== undefined && listed.changed.add(key).size > listed.keys.length / 8) this.#listed = undefined;
  }

  /** Unchanged entries are copied without being read. */
  #merged(before: Listed<T>): Listed<T> {
    const keys: ObjectKey[] = [];
    const objects: T[] = [];
    let at = 0;
    const copyTo = (end: number): void => {
      for (; at < end; at++) {
        keys.push(before.keys[at] as ObjectKey);
        objects.push(before.objects[at] as T);
      }
    };
    for (const key of [...before.changed].sort()) {
      copyTo(positionOf(key, before.keys, at));
      if (before.keys[at] === key) at++;
      if (!this.#objects.has(key)) continue;
      keys.push(key);
      objects.push(this.#objects.get(key) as T);
    }
    copyTo(before.keys.length);
    return { keys, objects, changed: new Set() };
  }
}

type Listed<T> = {
  readonly keys: readonly ObjectKey[];
  readonly objects: readonly T[];
  readonly changed: Set<ObjectKey>;
};

/** The first position from `from` on whose key is not less than `key`. */
function positionOf(key: ObjectKey, keys: readonly ObjectKey[], from: number): number {
  return firstPassing(from, keys.length, (at) => (keys[at] as ObjectKey) >= key);
}
