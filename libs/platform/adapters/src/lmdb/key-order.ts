// The byte order of numbered keys, computed lazily: writes pay nothing, and a range sorts in the keys added since the
// last one.
import { firstPassing } from "@keelson/base";
import type { KeyNumbers } from "./key-numbers.ts";

export class KeyOrder {
  readonly #keys: KeyNumbers;
  /** The first `#count` numbers, by their keys. */
  #sorted = new Int32Array(0);
  #count = 0;

  constructor(keys: KeyNumbers) {
    this.#keys = keys;
  }

  /** The numbers of from <= key < to. Keys that are added meanwhile may or may not be among them. */
  *range(from: Uint8Array, to: Uint8Array | undefined, reverse: boolean): Generator<number, void> {
    this.sortIn();
    const step = reverse ? -1 : 1;
    let low = this.#rank(from);
    let high = this.#rank(to);
    for (let at = reverse ? high - 1 : low; at >= low && at < high; at += step) {
      const count = this.#count;
      const number = this.#sorted[at] as number;
      yield number;
      if (count === this.#count) continue;
      // Another range has sorted in new keys, so the positions have moved.
      low = this.#rank(from);
      high = this.#rank(to);
      at = this.#rank(this.#keys.key(number));
    }
  }

  /** The number of smaller keys; undefined sorts after all keys. */
  #rank(key: Uint8Array | undefined): number {
    if (key === undefined) return this.#count;
    return this.#countBelow(this.#count, (number) => this.#keys.compareWith(number, key));
  }

  /** Merges the new keys with numbers below `end` in, from the back, so that no number moves twice. */
  sortIn(end = this.#keys.size): void {
    const keys = this.#keys;
    if (this.#count >= end) return;
    const added: number[] = [];
    for (let number = this.#count; number < end; number++) added.push(number);
    added.sort((a, b) => keys.compare(a, b));
    if (keys.size > this.#sorted.length) {
      const larger = new Int32Array(2 * keys.size);
      larger.set(this.#sorted);
      this.#sorted = larger;
    }
    for (let i = added.length - 1, unmoved = this.#count; i >= 0; i--) {
      const number = added[i] as number;
      // A snapshot's rows, and those of a log, come in ascending order.
      const isLast = unmoved === 0 || keys.compare(this.#sorted[unmoved - 1] as number, number) < 0;
      const at = isLast ? unmoved : this.#countBelow(unmoved, (other) => keys.compare(other, number));
      if (at < unmoved) this.#sorted.copyWithin(at + i + 1, at, unmoved);
      this.#sorted[at + i] = number;
      unmoved = at;
    }
    this.#count = end;
  }

  /** Counts those of the first `end` sorted numbers for which `compare` is negative. */
  #countBelow(end: number, compare: (number: number) => number): number {
    return firstPassing(0, end, (at) => compare(this.#sorted[at] as number) >= 0);
  }
}
