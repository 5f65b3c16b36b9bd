// A map that lives long while its entries come and go, such as the requests in flight on a connection.
//
// V8 rehashes such a Map again and again, and each abandoned table keeps its entries and points to its successor. Once
// one table is in the old generation, all later ones and nearly every entry stay alive until the next full collection.
// Moving the entries to a new Map from time to time ends that chain.

/** The entries move after this many deletions, or as many as there are entries, so a deletion stays O(1) amortized. */
const deletionsMin = 256;

export class InFlightMap<K, V> {
  #map = new Map<K, V>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  set(key: K, value: V): void {
    this.#map.set(key, value);
  }

  delete(key: K): void {
    if (!this.#map.delete(key) || ++this.#deletions < Math.max(deletionsMin, this.#map.size)) return;
    this.#map = new Map(this.#map);
    this.#deletions = 0;
  }

  clear(): void {
    this.#map = new Map();
  }

  /** In order of insertion. Keys that are deleted meanwhile are skipped, and keys that are added may be. */
  *keys(): Generator<K, void> {
    for (const key of this.#map.keys()) if (this.#map.has(key)) yield key;
  }

  *values(): Generator<V, void> {
    for (const key of this.keys()) yield this.#map.get(key) as V;
  }

  *[Symbol.iterator](): Generator<[K, V], void> {
    for (const key of this.keys()) yield [key, this.#map.get(key) as V];
  }
}
