// Lets a large delete end before its rows have changed. Deleting a key moves it from the current table to
// that of the tombstones. A range tombstone says that this is still to be done for every current row of a range, and the
// sweep does it later. deferring-tables.ts shows both tables as if it had been done, so no other code knows of this.
//
// The ranges do not overlap, and none has a live key: a change to a key first cuts it out of its range.
// Each is a row of the metadata table: 5, u64 number -> u64 revision │ u32 length of `from` │ from │ to
import { compareBytes, concatBytes, firstPassing, keyAfter, prefixEnd } from "@keelson/base";
import { decodeU32, decodeU64, encodeU32, encodeU64 } from "./row-keys.ts";
import type { Tables } from "./tables.ts";

/** The current rows from `from` on and before `to` were deleted. */
export interface RangeTombstone {
  readonly number: number;
  /** The deletion's revision, as a key's tombstone has it. */
  readonly value: Uint8Array;
  from: Uint8Array;
  to: Uint8Array;
}

const rowPrefix = Uint8Array.of(5);
const rowHeadBytes = 12;

/** Methods that change anything run inside a write. */
export class RangeTombstones {
  readonly #tables: Tables;
  /** In key order. */
  readonly #ranges: RangeTombstone[] = [];
  readonly #changed = new Set<RangeTombstone>();
  #nextNumber = 0;

  /** `tables` are those of the storage, with the deleted rows. */
  constructor(tables: Tables) {
    this.#tables = tables;
    for (const { key, value: row } of tables.meta.range(rowPrefix, prefixEnd(rowPrefix))) {
      const number = decodeU64(key, rowPrefix.length);
      const toAt = rowHeadBytes + decodeU32(row, 8);
      this.#ranges.push({ number, value: row.slice(0, 8), from: row.slice(rowHeadBytes, toAt), to: row.slice(toAt) });
      this.#nextNumber = number + 1;
    }
    this.#ranges.sort((a, b) => compareBytes(a.from, b.from));
  }

  get isEmpty(): boolean {
    return this.#ranges.length === 0;
  }

  /** The range that has the key. */
  find(key: Uint8Array): RangeTombstone | undefined {
    if (this.isEmpty) return undefined;
    const range = this.#ranges[this.#firstEndingAfter(key)];
    return range !== undefined && compareBytes(range.from, key) <= 0 ? range : undefined;
  }

  /** The parts of the ranges that lie from `from` on and before `to`, in order or backwards. */
  *within(from: Uint8Array, to: Uint8Array | undefined, reverse: boolean): Generator<Readonly<RangeTombstone>, void> {
    const first = this.#firstEndingAfter(from);
    const last = Math.min(this.#ranges.length - 1, to === undefined ? Infinity : this.#firstEndingAfter(to));
    for (let i = first; i <= last; i++) {
      const part = { ...(this.#ranges[reverse ? first + last - i : i] as RangeTombstone) };
      if (compareBytes(part.from, from) < 0) part.from = from;
      if (to !== undefined && compareBytes(part.to, to) > 0) part.to = to;
      if (compareBytes(part.from, part.to) < 0) yield part;
    }
  }

  /** Deletes a live key. `previous` is what this returned for the live key before it, if the same operation deleted that. */
  delete(key: Uint8Array, revision: number, previous: RangeTombstone | undefined): RangeTombstone {
    const at = this.#firstEndingAfter(key);
    // The sweep may have finished the previous range during a pause, or that of an earlier delete may lie in between.
    if (previous === undefined || this.#ranges[at - 1] !== previous)
      return this.#insert(at, { value: encodeU64(revision), from: key.slice(), to: keyAfter(key) });
    previous.to = keyAfter(key);
    this.#changed.add(previous);
    return previous;
  }

  /** Brings the rows of a key up to date and cuts it out of its range, so that they can be changed. */
  release(key: Uint8Array): void {
    const range = this.find(key);
    if (range === undefined) return;
    const at = this.#firstEndingAfter(key);
    const after = keyAfter(key);
    if (this.#tables.current.get(key) !== undefined) this.#move(key, range);
    if (compareBytes(after, range.to) < 0) this.#insert(at + 1, { value: range.value, from: after, to: range.to });
    range.to = key.slice();
    this.#changed.add(range);
    if (compareBytes(range.from, key) === 0) this.#remove(at);
  }

  /** Moves up to `rowsMax` rows, and fewer once `mustPause` is true. Returns false if there was nothing to do. */
  sweep(rowsMax: number, mustPause?: () => boolean): boolean {
    if (this.isEmpty) return false;
    for (let left = rowsMax, range = this.#ranges[0]; left > 0 && range !== undefined; range = this.#ranges[0]) {
      const rows = [...this.#tables.current.range(range.from, range.to, { limit: left, keysOnly: true })];
      this.#changed.add(range);
      for (const { key } of rows) {
        this.#move(key, range);
        range.from = key; // a later scan then need not pass over the deleted rows
        if (mustPause?.() === true) return true;
      }
      if (rows.length < left) this.#remove(0);
      left -= rows.length + 1;
    }
    return true;
  }

  /** Writes the rows of the ranges. Call it before each commit of the storage. */
  settle(): void {
    for (const { number, value, from, to } of this.#changed)
      this.#tables.meta.put(rowKey(number), concatBytes([value, encodeU32(from.length), from, to]));
    this.#changed.clear();
  }

  #move(key: Uint8Array, { value }: RangeTombstone): void {
    this.#tables.current.delete(key);
    this.#tables.tombstones.put(key, value);
  }

  #insert(at: number, fields: Omit<RangeTombstone, "number">): RangeTombstone {
    const range = { number: this.#nextNumber++, ...fields };
    this.#ranges.splice(at, 0, range);
    this.#changed.add(range);
    return range;
  }

  #remove(at: number): void {
    for (const range of this.#ranges.splice(at, 1)) {
      this.#changed.delete(range);
      this.#tables.meta.delete(rowKey(range.number));
    }
  }

  #firstEndingAfter(key: Uint8Array): number {
    const ranges = this.#ranges;
    return firstPassing(0, ranges.length, (i) => compareBytes((ranges[i] as RangeTombstone).to, key) > 0);
  }
}

function rowKey(number: number): Uint8Array {
  return concatBytes([rowPrefix, encodeU64(number)]);
}
