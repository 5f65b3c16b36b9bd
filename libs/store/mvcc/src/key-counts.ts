// Counts the keys in a range of the current table without reading them all. The key space is split into blocks of
// bounded size, and a row per block holds its first key and its count. A count sums whole blocks and reads keys only in
// the two end blocks. Startup reads only the block rows. Call `added` and `removed` after each change of the table, and
// `persist` at the end of the batch.
import {
  assert,
  byteString,
  compareBytes,
  concatBytes,
  emptyBytes,
  equalBytes,
  firstPassing,
  must,
} from "@keelson/base";
import { countBlockKeysMax } from "./limits.ts";
import { decodeU32, encodeU32 } from "./row-keys.ts";
import type { Tables } from "./tables.ts";
import type { WideTable } from "./wide-table.ts";

type CountedKeys = Pick<Tables["current"], "range" | "count">;

interface Block {
  readonly start: Uint8Array;
  readonly name: string;
  count: number;
  /** The keys of the block before the last end that was asked for, until one is added or removed. Pages share their end. */
  before: { readonly end: string; readonly count: number } | undefined;
}

/** Row keys must not be empty, but the first block starts at the empty key. */
const rowPrefix = new Uint8Array([1]);

export class KeyCounts {
  readonly #keys: CountedKeys;
  readonly #rows: WideTable;
  readonly #blocks: Block[] = [];
  readonly #changed = new Set<Block>();
  readonly #dropped: Block[] = [];
  #total = 0;
  /** The block of the key that was removed last. A large delete removes its neighbours next. */
  #lastRemovedIn = 0;

  /** `keys` is what is counted, `rows` where block rows are kept. */
  constructor(keys: CountedKeys, rows: WideTable) {
    this.#keys = keys;
    this.#rows = rows;
    for (const { key, value } of rows.range(emptyBytes, undefined)) {
      const block = newBlock(key.slice(rowPrefix.length), decodeU32(value));
      this.#blocks.push(block);
      this.#total += block.count;
    }
    if (this.#blocks.length === 0) this.#blocks.push(newBlock(emptyBytes, 0));
    assert(this.#blocks[0]?.name === "", "the first block starts at the empty key");
  }

  get total(): number {
    return this.#total;
  }

  added(key: Uint8Array): void {
    const index = this.#blockOf(byteString(key));
    const block = this.#block(index);
    block.count++;
    block.before = undefined;
    this.#changed.add(block);
    this.#total++;
    if (block.count > countBlockKeysMax) this.#split(index);
  }

  removed(key: Uint8Array): void {
    const index = this.#has(this.#lastRemovedIn, key) ? this.#lastRemovedIn : this.#blockOf(byteString(key));
    this.#lastRemovedIn = index;
    const block = this.#block(index);
    assert(block.count > 0, "a removed key was counted");
    block.count--;
    block.before = undefined;
    this.#changed.add(block);
    this.#total--;
    if (block.count > 0 || index === 0) return;
    this.#blocks.splice(index, 1);
    this.#changed.delete(block);
    this.#dropped.push(block);
  }

  /** Writes what changed; inside the batch's transaction. */
  persist(): void {
    for (const block of this.#dropped) this.#rows.delete(concatBytes([rowPrefix, block.start]));
    this.#dropped.length = 0;
    for (const block of this.#changed) {
      this.#rows.put(concatBytes([rowPrefix, block.start]), encodeU32(block.count));
    }
    this.#changed.clear();
  }

  /** Keys with from <= key < to. */
  count(from: Uint8Array, to: Uint8Array | undefined): number {
    if (to !== undefined && compareBytes(from, to) >= 0) return 0;
    const first = this.#blockOf(byteString(from));
    const last = to === undefined ? this.#blocks.length - 1 : this.#blockOf(byteString(to));
    if (first === last && to !== undefined) return this.#keys.count(from, to);
    const second = this.#blocks[first + 1];
    const { start, count } = this.#block(first);
    let sum = equalBytes(start, from) ? count : this.#keys.count(from, second?.start);
    const whole = to === undefined ? last + 1 : last;
    for (let i = first + 1; i < whole; i++) sum += this.#block(i).count;
    if (to !== undefined) sum += this.#countBefore(last, to);
    return sum;
  }

  #countBefore(index: number, to: Uint8Array): number {
    const block = this.#block(index);
    const end = byteString(to);
    if (block.before?.end !== end) block.before = { end, count: this.#keys.count(block.start, to) };
    return block.before.count;
  }

  #block(index: number): Block {
    return must(this.#blocks[index], "the block exists");
  }

  #has(index: number, key: Uint8Array): boolean {
    const block = this.#blocks[index];
    const next = this.#blocks[index + 1];
    return (
      block !== undefined &&
      compareBytes(block.start, key) <= 0 &&
      (next === undefined || compareBytes(key, next.start) < 0)
    );
  }

  #blockOf(name: string): number {
    return firstPassing(1, this.#blocks.length, (i) => this.#block(i).name > name) - 1;
  }

  #split(index: number): void {
    const block = this.#block(index);
    const half = block.count >> 1;
    let seen = 0;
    for (const { key } of this.#keys.range(block.start, this.#blocks[index + 1]?.start, { keysOnly: true })) {
      if (seen++ < half) continue;
      const right = newBlock(key.slice(), block.count - half);
      this.#changed.add(right);
      block.count = half;
      this.#blocks.splice(index + 1, 0, right);
      return;
    }
    assert(false, "a block holds as many keys as it counts", { counted: block.count, seen });
  }
}

function newBlock(start: Uint8Array, count: number): Block {
  return { start, name: byteString(start), count, before: undefined };
}
