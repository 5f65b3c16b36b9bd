// Interns byte keys: numbers them 0, 1, 2, … in insertion order, and finds them by hash. Everything is stored in a few
// numeric arrays, because tens of thousands of short-lived key objects would dominate garbage collection.
import { getRandomValues } from "node:crypto";
import { keyBytesMax } from "./limits.ts";

/** One factor per key position, chosen at random so that nobody can construct colliding keys. */
const factors = getRandomValues(new Int32Array(keyBytesMax));
const firstCapacity = 8;

/** Of a key of at most `keyBytesMax` bytes. */
export function hashOf(key: Uint8Array): number {
  let sum = 0;
  for (let i = 0; i < key.length; i++) sum = (sum + Math.imul(factors[i] as number, (key[i] as number) + 1)) | 0;
  const mixed = Math.imul(sum ^ (sum >>> 16), 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
}

export class KeyNumbers {
  /** The keys back to back. Append-only, so views of it stay valid. */
  #bytes = new Uint8Array(0);
  #words = new DataView(this.#bytes.buffer);
  /** Key n lies from `starts[n]` to `starts[n + 1]`. */
  readonly #starts = [0];
  /** Open addressing, at most half full. A cell is two numbers: the hash, and the key's number + 1 or else 0. */
  #cells = new Int32Array(2 * firstCapacity);

  get size(): number {
    return this.#starts.length - 1;
  }

  /** -1 for a key that was never added. */
  find(key: Uint8Array, hash: number): number {
    return (this.#cells[this.#cellOf(key, hash) + 1] as number) - 1;
  }

  /** Returns the key's number, assigning one if it is new. */
  add(key: Uint8Array, hash: number): number {
    const cell = this.#cellOf(key, hash);
    const known = this.#cells[cell + 1] as number;
    if (known > 0) return known - 1;
    this.#append(key);
    this.#cells[cell] = hash;
    this.#cells[cell + 1] = this.size;
    if (4 * this.size > this.#cells.length) this.#cells = spread(this.#cells);
    return this.size - 1;
  }

  key(number: number): Uint8Array {
    return this.#bytes.subarray(this.#starts[number], this.#starts[number + 1]);
  }

  /**
   * Compares two keys, given by number, in byte order. Keys share long prefixes, so four bytes are compared at a time.
   */
  compare(a: number, b: number): number {
    const starts = this.#starts;
    const words = this.#words;
    const startA = starts[a] as number;
    const startB = starts[b] as number;
    const lengthA = (starts[a + 1] as number) - startA;
    const lengthB = (starts[b + 1] as number) - startB;
    const shared = Math.min(lengthA, lengthB);
    let i = 0;
    while (i + 4 <= shared && words.getInt32(startA + i, true) === words.getInt32(startB + i, true)) i += 4;
    for (; i < shared; i++) {
      const difference = words.getUint8(startA + i) - words.getUint8(startB + i);
      if (difference !== 0) return difference;
    }
    return lengthA - lengthB;
  }

  /** Compares a numbered key with any other key. */
  compareWith(number: number, key: Uint8Array): number {
    const bytes = this.#bytes;
    const start = this.#starts[number] as number;
    const length = (this.#starts[number + 1] as number) - start;
    const shared = Math.min(length, key.length);
    for (let i = 0; i < shared; i++) {
      const difference = (bytes[start + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** The cell that has the key, or the empty one where it belongs. */
  #cellOf(key: Uint8Array, hash: number): number {
    const cells = this.#cells;
    const mask = cells.length - 2;
    for (let cell = hash & mask; ; cell = (cell + 2) & mask) {
      const number = (cells[cell + 1] as number) - 1;
      if (number < 0 || (cells[cell] === hash && this.compareWith(number, key) === 0)) return cell;
    }
  }

  #append(key: Uint8Array): void {
    const start = this.#starts[this.size] as number;
    const end = start + key.length;
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(2 * end);
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#words = new DataView(larger.buffer);
    }
    this.#bytes.set(key, start);
    this.#starts.push(end);
  }
}

/** Rehashes into a table of twice the size. */
function spread(cells: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(2 * cells.length);
  const mask = larger.length - 2;
  for (let from = 0; from < cells.length; from += 2) {
    if (cells[from + 1] === 0) continue;
    let to = (cells[from] as number) & mask;
    while (larger[to + 1] !== 0) to = (to + 2) & mask;
    larger[to] = cells[from] as number;
    larger[to + 1] = cells[from + 1] as number;
  }
  return larger;
}
