// Sorts keys by mod revision in bounded memory, while they are read in key order. Each pass collects as many keys with
// the lowest revisions as fit, and the next pass continues after them. A million keys take a single pass. The work is
// done in short steps, so that writes continue.
import { windowKeyBytes, windowRows, windowStepRows } from "../limits.ts";

/** The capacity of one window. */
export interface WindowCapacity {
  readonly rows: number;
  readonly keyBytes: number;
}

const defaultCapacity: WindowCapacity = { rows: windowRows, keyBytes: windowKeyBytes };
/** Keys are stored in fixed-size buffers, so growing copies nothing. No key is longer than a buffer. */
const pieceBytes = 1024 * 1024;
const digits = 0x1_0000;
const sampleRows = 1000;

export class RevisionWindow {
  /** Only revisions from here on are taken. */
  readonly from: number;
  /** First revision that did not fit; infinite when all did. */
  #end = Number.POSITIVE_INFINITY;
  #revisions = new Float64Array(1024);
  /** The offset of each key, counted across all buffers, and its length. */
  #starts = new Uint32Array(1024);
  #lengths = new Uint32Array(1024);
  readonly #pieces: Uint8Array[] = [];
  #count = 0;
  #used = 0;
  /** Grows only when one revision changed more keys than fit. */
  #scale = 1;
  readonly #capacity: WindowCapacity;

  constructor(from: number, capacity: WindowCapacity = defaultCapacity) {
    this.from = from;
    this.#capacity = capacity;
  }

  /** Where the next window begins. */
  get end(): number {
    return this.#end;
  }

  add(revision: number, key: Uint8Array): void {
    while (revision >= this.from && revision < this.#end) {
      const { rows, keyBytes } = this.#capacity;
      if (this.#count < this.#scale * rows && this.#used + key.length <= this.#scale * keyBytes) {
        this.#put(revision, key);
        return;
      }
      this.#cut();
    }
  }

  /** The keys by revision, in insertion order within a revision. `undefined` lets the caller yield. */
  *inOrder(): Generator<{ readonly revision: number; readonly key: Uint8Array } | undefined, void> {
    const revisions = this.#revisions;
    const count = this.#count;
    let highest = 0;
    let order = new Uint32Array(count);
    for (let i = 0; i < count; i++) {
      order[i] = i;
      highest = Math.max(highest, revisions[i] as number);
    }
    let sorted = new Uint32Array(count);
    // A stable radix sort, least significant digit first.
    for (let scale = 1; scale <= highest; scale *= digits) {
      const offsets = new Uint32Array(digits + 1);
      const digitOf = (i: number): number => Math.floor((revisions[i] as number) / scale) % digits;
      for (let i = 0; i < count; i++) {
        const next = digitOf(i) + 1;
        offsets[next] = (offsets[next] as number) + 1;
        if (i % windowStepRows === 0) yield undefined;
      }
      for (let digit = 1; digit <= digits; digit++)
        offsets[digit] = (offsets[digit] as number) + (offsets[digit - 1] as number);
      for (let i = 0; i < count; i++) {
        const row = order[i] as number;
        const digit = digitOf(row);
        const offset = offsets[digit] as number;
        sorted[offset] = row;
        offsets[digit] = offset + 1;
        if (i % windowStepRows === 0) yield undefined;
      }
      [order, sorted] = [sorted, order];
    }
    for (const i of order) yield { revision: revisions[i] as number, key: this.#keyAt(i) };
  }

  #put(revision: number, key: Uint8Array): void {
    if (this.#count === this.#revisions.length) this.#grow();
    const left = pieceBytes - (this.#used % pieceBytes);
    if (key.length > left) this.#used += left;
    const piece = Math.floor(this.#used / pieceBytes);
    (this.#pieces[piece] ??= new Uint8Array(pieceBytes)).set(key, this.#used % pieceBytes);
    this.#revisions[this.#count] = revision;
    this.#starts[this.#count] = this.#used;
    this.#lengths[this.#count++] = key.length;
    this.#used += key.length;
  }

  #keyAt(i: number): Uint8Array {
    const start = this.#starts[i] as number;
    const at = start % pieceBytes;
    const piece = this.#pieces[Math.floor(start / pieceBytes)] as Uint8Array;
    return piece.subarray(at, at + (this.#lengths[i] as number));
  }

  /** Drops about half of the keys, those with higher revisions. The keys of one revision always stay together. */
  #cut(): void {
    const rows = this.#revisions.subarray(0, this.#count);
    const step = Math.max(Math.floor(this.#count / sampleRows), 1);
    const sample = Float64Array.from(
      { length: Math.floor(this.#count / step) },
      (_, i) => rows[i * step] as number,
    ).sort();
    const lowest = rows.reduce((least, revision) => Math.min(least, revision), Number.POSITIVE_INFINITY);
    const middle = sample[sample.length >> 1] as number;
    const end = middle > lowest ? middle : rows.find((revision) => revision > lowest);
    if (end === undefined) {
      this.#scale *= 2;
      return;
    }
    const count = this.#count;
    this.#end = end;
    this.#count = 0;
    this.#used = 0;
    // Keys only move towards the start, so none overwrites a key that has yet to move.
    for (let i = 0; i < count; i++) {
      const revision = this.#revisions[i] as number;
      if (revision < end) this.#put(revision, this.#keyAt(i));
    }
  }

  #grow(): void {
    const length = 2 * this.#revisions.length;
    const revisions = new Float64Array(length);
    const starts = new Uint32Array(length);
    const lengths = new Uint32Array(length);
    revisions.set(this.#revisions);
    starts.set(this.#starts);
    lengths.set(this.#lengths);
    this.#revisions = revisions;
    this.#starts = starts;
    this.#lengths = lengths;
  }
}
