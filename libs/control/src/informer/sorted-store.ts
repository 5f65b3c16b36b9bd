// A map of objects that lists them in key order. The order is maintained incrementally, because a controller may list
// ten thousand pods after every change, and few changes add or remove a key.
import type { ObjectKey } from "@keelson/api";

export class SortedStore<T> {
  readonly #objects = new Map<ObjectKey, T>();
  /** Sorted. May include deleted keys, and lacks those added since the last list. */
  #keys: readonly ObjectKey[] = [];
  readonly #added = new Set<ObjectKey>();
  #hasGaps = false;
  #list: readonly T[] | undefined;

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
    if (!this.#objects.has(key)) this.#added.add(key);
    this.#objects.set(key, object);
    this.#list = undefined;
  }

  delete(key: ObjectKey): void {
    if (!this.#objects.delete(key)) return;
    if (!this.#added.delete(key)) this.#hasGaps = true;
    this.#list = undefined;
  }

  /** In key order; the same array until something changes. */
  list(): readonly T[] {
    if (this.#list !== undefined) return this.#list;
    if (this.#hasGaps) this.#keys = this.#keys.filter((key) => this.#objects.has(key) && !this.#added.has(key));
    this.#hasGaps = false;
    if (this.#added.size > 0) this.#keys = merged(this.#keys, [...this.#added].sort(byBytes));
    this.#added.clear();
    return (this.#list = this.#keys.map((key) => this.#objects.get(key) as T));
  }
}

function byBytes(a: ObjectKey, b: ObjectKey): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function merged(a: readonly ObjectKey[], b: readonly ObjectKey[]): readonly ObjectKey[] {
  const all: ObjectKey[] = [];
  let at = 0;
  for (const key of b) {
    while (at < a.length && (a[at] as ObjectKey) < key) all.push(a[at++] as ObjectKey);
    all.push(key);
  }
  while (at < a.length) all.push(a[at++] as ObjectKey);
  return all;
}
