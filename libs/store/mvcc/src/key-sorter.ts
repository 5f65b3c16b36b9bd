// Sorts the keys of a range by a number, in bounded steps. It holds only the keys, packed, and about 24 bytes for each,
// so the values of a sorted range are never in memory together.
import { GrowingBytes } from "./growing-bytes.ts";
import { comparisonsPerRow } from "./limits.ts";
import type { StepMeter, Steps } from "./steps.ts";

/** Orders two keys that have the same rank, and says how many bytes it read for that. */
export type TieBreak = (a: Uint8Array, b: Uint8Array) => { readonly order: number; readonly bytes: number };

/** Keys are packed in pages of this many, so that growing never copies much. */
const pageKeys = 4_096;

export class KeySorter {
  readonly #meter: StepMeter;
  readonly #tieBreak: TieBreak | undefined;
  readonly #pages: GrowingBytes[] = [];
  /** Where each key ends in its page. */
  readonly #ends: number[] = [];
  readonly #ranks: number[] = [];
  #isStepFull = false;
  /** The number of keys. The arrays may be longer, because `keepFirst` leaves their room for later keys. */
  size = 0;
  /** The total length of the keys. */
  bytes = 0;

  /** Without `tieBreak`, and where it finds no difference, keys of equal rank stay in the order of `add`. */
  constructor(meter: StepMeter, tieBreak?: TieBreak) {
    this.#meter = meter;
    this.#tieBreak = tieBreak;
  }

  add(key: Uint8Array, rank: number): void {
    const number = this.size++;
    // A page is about as long as the one before it.
    if (number === this.#pages.length * pageKeys)
      this.#pages.push(new GrowingBytes(Math.ceil(1.1 * (this.#ends.at(-1) ?? 0))));
    const page = this.#pages[Math.floor(number / pageKeys)] as GrowingBytes;
    if (number % pageKeys === 0) page.length = 0;
    page.append(key);
    this.#ends[number] = page.length;
    this.#ranks[number] = rank;
    this.bytes += key.length;
  }

  /** The key that was added as the `number`-th. */
  key(number: number): Uint8Array {
    const page = this.#pages[Math.floor(number / pageKeys)] as GrowingBytes;
    return page.view(number % pageKeys === 0 ? 0 : this.#ends[number - 1], this.#ends[number]);
  }

  rank(number: number): number {
    return this.#ranks[number] as number;
  }

  /** Returns the keys' numbers by ascending rank. It is a bottom-up merge sort, which can pause at any comparison. */
  *sort(): Steps<Uint32Array> {
    const { size } = this;
    let order = new Uint32Array(size);
    for (let i = 0; i < size; i++) order[i] = i;
    let merged = new Uint32Array(size);
    for (let width = 1; width < size; width *= 2) {
      for (let start = 0; start < size; start += 2 * width) {
        const middle = Math.min(start + width, size);
        const end = Math.min(middle + width, size);
        for (let left = start, right = middle, at = start; at < end; at++) {
          const takesLeft =
            right === end || (left < middle && this.#compare(order[left] as number, order[right] as number) <= 0);
          merged[at] = order[takesLeft ? left++ : right++] as number;
          if (!this.#isStepFull) continue;
          this.#isStepFull = false;
          yield;
        }
      }
      [order, merged] = [merged, order];
    }
    return order;
  }

  /**
   * Drops all but the first `count` keys of the sorted order, and returns the new number of the last of them. It works
   * in place: keys only move towards the start, so none overwrites a key that has yet to move.
   */
  *keepFirst(count: number): Steps<number> {
    const order = yield* this.sort();
    const isKept = new Uint8Array(this.size);
    for (const number of order.subarray(0, count)) isKept[number] = 1;
    let last = 0;
    this.size = 0;
    this.bytes = 0;
    for (let number = 0; number < isKept.length; number++) {
      if (number === order[count - 1]) last = this.size;
      if (isKept[number] === 1) this.add(this.key(number), this.rank(number));
      if (this.#meter.add(1)) yield;
    }
    return last;
  }

  #compare(a: number, b: number): number {
    const difference = this.rank(a) - this.rank(b);
    if (difference !== 0 || this.#tieBreak === undefined) {
      this.#isStepFull = this.#meter.add(1 / comparisonsPerRow);
      return difference;
    }
    const { order, bytes } = this.#tieBreak(this.key(a), this.key(b));
    this.#isStepFull = this.#meter.add(2, bytes);
    return order;
  }
}
