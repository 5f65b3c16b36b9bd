// A table whose keys may exceed the storage's key limit, in exact byte order. A key shorter than a segment is a plain
// row of the main table. A longer key is stored in a trie: its first segment is a row of exactly that length that
// points to a node, and the rest is stored under that node in the overflow table, recursively. The length of a row's
// key distinguishes a pointer from an entry. Empty nodes are removed.
import type { OrderedTable, RangeOptions, TableEntry } from "@keelson/ports";
import { assert, concatBytes, emptyBytes, equalBytes, keyAfter, must } from "@keelson/base";
import { keySegmentBytes, rowKeyBytesMax } from "./limits.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";

const segment = keySegmentBytes;
/** Overflow row that holds the last node id given out. */
const counterKey = new Uint8Array(8);

/** Where a key's row is: its table, the key prefix of its node there, and what remains of the key. */
interface Slot {
  readonly table: OrderedTable;
  readonly prefix: Uint8Array;
  readonly rest: Uint8Array;
}

export class WideTable {
  readonly #main: OrderedTable;
  readonly #overflow: OrderedTable;

  constructor(main: OrderedTable, overflow: OrderedTable) {
    this.#main = main;
    this.#overflow = overflow;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (key.length < segment) return this.#main.get(key);
    const path = this.#walk(key);
    const last = path.at(-1);
    return last === undefined || last.rest.length >= segment ? undefined : last.table.get(rowKey(last));
  }

  /** Writes the value to `target[at]`. Returns its length, 0 if there is none. */
  copyTo(key: Uint8Array, target: Uint8Array, at: number): number {
    const value = this.get(key) ?? emptyBytes;
    target.set(value, at);
    return value.length;
  }

  /** The number of keys with from <= key < to. */
  count(from: Uint8Array, to: Uint8Array | undefined): number {
    if (this.#main.count !== undefined && this.#isNarrow(from, to)) return this.#main.count(from, to);
    let count = 0;
    for (const _ of this.range(from, to, { keysOnly: true })) count++;
    return count;
  }

  /** As OrderedTable.visit. */
  visit(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void {
    if (this.#main.visit !== undefined && this.#isNarrow(from, to)) return this.#main.visit(from, to, visitor);
    for (const { value } of this.range(from, to)) if (!visitor(value)) return;
  }

  /** True when the bounds are short and the table never had a long key, so that the main table alone has the range. */
  #isNarrow(from: Uint8Array, to: Uint8Array | undefined): boolean {
    return from.length < segment && (to?.length ?? 0) < segment && this.#overflow.get(counterKey) === undefined;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= rowKeyBytesMax, "a key is within its bounds", { length: key.length });
    if (key.length < segment) return this.#main.put(key, value);
    let slot = must(this.#walk(key).at(-1), "a walk starts at the root");
    while (slot.rest.length >= segment) {
      const node = encodeU64(this.#newNode());
      slot.table.put(pointerKey(slot), node);
      slot = { table: this.#overflow, prefix: node, rest: slot.rest.subarray(segment) };
    }
    slot.table.put(rowKey(slot), value);
  }

  delete(key: Uint8Array): void {
    if (key.length < segment) return this.#main.delete(key);
    const path = this.#walk(key);
    const last = must(path.pop(), "a walk starts at the root");
    if (last.rest.length >= segment) return;
    last.table.delete(rowKey(last));
    let node = last.prefix;
    for (let slot = path.pop(); slot !== undefined && this.#isEmptyNode(node); slot = path.pop()) {
      slot.table.delete(pointerKey(slot));
      node = slot.prefix;
    }
  }

  clear(): void {
    this.#main.clear();
    this.#overflow.clear();
  }

  /** As OrderedTable.range. */
  *range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): Generator<TableEntry, void> {
    let left = options.limit ?? Number.POSITIVE_INFINITY;
    if (left <= 0) return;
    const scan = { reverse: options.reverse === true, keysOnly: options.keysOnly === true };
    for (const entry of this.#scan(emptyBytes, from, to, scan)) {
      yield entry;
      if (--left <= 0) return;
    }
  }

  /** The entries under the node with this key prefix, which is empty for the root. */
  *#scan(
    prefix: Uint8Array,
    from: Uint8Array,
    to: Uint8Array | undefined,
    options: RangeOptions,
  ): Generator<TableEntry, void> {
    const isRoot = prefix.length === 0;
    const table = isRoot ? this.#main : this.#overflow;
    const start = concatBytes([prefix, from.subarray(0, segment)]);
    const end = rowEnd(prefix, to);
    for (const row of table.range(start, end, options)) {
      const rest = isRoot ? row.key : row.key.subarray(prefix.length);
      if (rest.length < segment) {
        yield isRoot ? row : { key: rest, value: row.value };
        continue;
      }
      const pointer = options.keysOnly === true ? must(table.get(row.key), "a pointer row was just read") : row.value;
      const childFrom = onPath(rest, from) ? from.subarray(segment) : emptyBytes;
      const childTo = to !== undefined && onPath(rest, to) ? to.subarray(segment) : undefined;
      for (const entry of this.#scan(pointer, childFrom, childTo, options)) {
        yield { key: concatBytes([rest, entry.key]), value: entry.value };
      }
    }
  }

  /** The slots from the root to where `key` is, or to the first whose pointer does not exist. */
  #walk(key: Uint8Array): Slot[] {
    let slot: Slot = { table: this.#main, prefix: emptyBytes, rest: key };
    const path = [slot];
    while (slot.rest.length >= segment) {
      const node = slot.table.get(pointerKey(slot));
      if (node === undefined) break;
      slot = { table: this.#overflow, prefix: node, rest: slot.rest.subarray(segment) };
      path.push(slot);
    }
    return path;
  }

  #newNode(): number {
    const last = this.#overflow.get(counterKey);
    const next = (last === undefined ? 0 : decodeU64(last)) + 1;
    this.#overflow.put(counterKey, encodeU64(next));
    return next;
  }

  #isEmptyNode(node: Uint8Array): boolean {
    const end = encodeU64(decodeU64(node) + 1);
    for (const _ of this.#overflow.range(node, end, { limit: 1, keysOnly: true })) return false;
    return true;
  }
}

function rowKey(slot: Slot): Uint8Array {
  return slot.prefix.length === 0 ? slot.rest : concatBytes([slot.prefix, slot.rest]);
}

function pointerKey(slot: Slot): Uint8Array {
  return concatBytes([slot.prefix, slot.rest.subarray(0, segment)]);
}

/** End of a node's rows for keys below `to`: includes the pointer that `to` itself goes through. */
function rowEnd(prefix: Uint8Array, to: Uint8Array | undefined): Uint8Array | undefined {
  if (to === undefined) return prefix.length === 0 ? undefined : encodeU64(decodeU64(prefix) + 1);
  if (to.length <= segment) return concatBytes([prefix, to]);
  return keyAfter(concatBytes([prefix, to.subarray(0, segment)]));
}

function onPath(pointer: Uint8Array, key: Uint8Array): boolean {
  return key.length >= segment && equalBytes(pointer, key.subarray(0, segment));
}
