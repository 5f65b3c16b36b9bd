// Sorts the keys of a range by a number, in bounded steps. It holds only the keys, packed, and about 24 bytes for each,
// so the values of a sorted range are never in memory together.
import { GrowingBytes } from "./growing-bytes.ts";
import { comparisonsPerRow } from "./limits.ts";
import type { StepMeter, Steps } from "./steps.ts";

/** Orders two keys that have the same rank, and says how many bytes it read for that. */
export type TieBreak = (a: Uint8Array, b: Uint8Array) => { readonly order: number; readonly bytes: number };

export class KeySorter {
  readonly #meter: StepMeter;
  readonly #tieBreak: TieBreak | undefined;
  #keys = new GrowingBytes();
  /** Key n lies from `starts[n]` to `starts[n + 1]`. */
  #starts = [0];
  #ranks: number[] = [];
  #isStepFull = false;

  /** Without `tieBreak`, and where it finds no difference, keys of equal rank stay in the order of `add`. */
  constructor(meter: StepMeter, tieBreak?: TieBreak) {
    this.#meter = meter;
    this.#tieBreak = tieBreak;
  }

  get size(): number {
    return this.#ranks.length;
  }

  add(key: Uint8Array, rank: number): void {
    this.#keys.append(key);
    this.#starts.push(this.#keys.length);
    this.#ranks.push(rank);
  }

  /** The key that was added as the `number`-th. */
  key(number: number): Uint8Array {
    return this.#keys.view(this.#starts[number], this.#starts[number + 1]);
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

  /** Drops all but the first `count` keys of the sorted order. */
  *keepFirst(count: number): Steps {
    const order = yield* this.sort();
    const kept = new KeySorter(this.#meter);
    for (const number of order.subarray(0, count)) {
      kept.add(this.key(number), this.#ranks[number] as number);
      if (this.#meter.add(1)) yield;
    }
    this.#keys = kept.#keys;
    this.#starts = kept.#starts;
    this.#ranks = kept.#ranks;
  }

  #compare(a: number, b: number): number {
    const difference = (this.#ranks[a] as number) - (this.#ranks[b] as number);
    if (difference !== 0 || this.#tieBreak === undefined) {
      this.#isStepFull = this.#meter.add(1 / comparisonsPerRow);
      return difference;
    }
    const { order, bytes } = this.#tieBreak(this.key(a), this.key(b));
    this.#isStepFull = this.#meter.add(2, bytes);
    return order;
  }
}
