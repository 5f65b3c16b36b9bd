// The in-memory changes of one table between two commits. The changes of a write become permanent when it succeeds
// (`keep`); until then they can be rolled back (`undo`).
import { hashOf, KeyNumbers } from "./key-numbers.ts";
import { KeyOrder } from "./key-order.ts";

/** The tombstone value of a deleted key; compared by identity. */
export const deleted: Uint8Array = new Uint8Array(0);

export type Change = readonly [key: Uint8Array, value: Uint8Array];

export class ChangeLayer {
  /** True if the table was cleared first, which hides all lower layers. */
  readonly cleared: boolean;
  readonly #keys = new KeyNumbers();
  readonly #order = new KeyOrder(this.#keys);
  /** By key number; undefined if the key's only change was undone. */
  readonly #values: (Uint8Array | undefined)[] = [];
  /** By key number: the checksum of the row that lower layers have, if `set` was told. */
  readonly #checksumsBelow: (number | undefined)[] = [];
  /** For undo: the number of keys before the current write, and the values that it replaced. */
  #kept = 0;
  readonly #replaced: { readonly number: number; readonly value: Uint8Array | undefined }[] = [];

  constructor(options: { readonly cleared: boolean }) {
    this.cleared = options.cleared;
  }

  get isEmpty(): boolean {
    return this.#values.length === 0 && !this.cleared;
  }

  /** The value or `deleted`; undefined if this layer has no change for the key. `hash` is the key's hash. */
  get(key: Uint8Array, hash: number): Uint8Array | undefined {
    const number = this.#keys.find(key, hash);
    return (number < 0 ? undefined : this.#values[number]) ?? (this.cleared ? deleted : undefined);
  }

  /** Returns what the layer had for the key. `checksumBelow` is that of the lower layers' row, or 0 if they have none. */
  set(key: Uint8Array, value: Uint8Array, hash = hashOf(key), checksumBelow?: number): Uint8Array | undefined {
    const number = this.#keys.add(key, hash);
    if (number === this.#values.length) {
      this.#values.push(value);
      this.#checksumsBelow.push(checksumBelow);
      return undefined;
    }
    const before = this.#values[number];
    if (number < this.#kept) this.#replaced.push({ number, value: before });
    this.#values[number] = value;
    return before;
  }

  keep(): void {
    this.#kept = this.#values.length;
    if (this.#replaced.length > 0) this.#replaced.length = 0;
  }

  undo(): void {
    this.#values.fill(undefined, this.#kept);
    for (const { number, value } of this.#replaced.toReversed()) this.#values[number] = value;
    this.keep();
  }

  /** Visits all changes, in steps of `rows`, and leaves them sorted. The layer must not change meanwhile. */
  *visitInSteps(
    rows: number,
    visit: (key: Uint8Array, value: Uint8Array, checksumBelow: number | undefined) => void,
  ): Generator<void, void> {
    for (let number = 0; number < this.#values.length; number++) {
      const value = this.#values[number];
      if (value !== undefined) visit(this.#keys.key(number), value, this.#checksumsBelow[number]);
      if ((number + 1) % rows !== 0) continue;
      this.#order.sortIn(number + 1);
      yield;
    }
  }

  /** The changes of from <= key < to, in order. */
  *range(from: Uint8Array, to: Uint8Array | undefined, reverse: boolean): Generator<Change, void> {
    for (const number of this.#order.range(from, to, reverse)) {
      const value = this.#values[number];
      if (value !== undefined) yield [this.#keys.key(number), value];
    }
  }
}
