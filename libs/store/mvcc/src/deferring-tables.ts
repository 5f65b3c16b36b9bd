// The current table and that of the tombstones, as they will be once the range tombstones have been swept
// (range-tombstones.ts). A read of current keys skips a range whole, so its cost does not grow with the deleted rows.
import { compareBytes } from "@keelson/base";
import type { RangeOptions, TableEntry } from "@keelson/ports";
import type { KeyBounds } from "./contract.ts";
import { mergeRows } from "./merge-rows.ts";
import type { RangeTombstones } from "./range-tombstones.ts";
import type { KeyTable, Tables } from "./tables.ts";

export function deferringTables(stored: Tables, ranges: RangeTombstones): Tables {
  return { ...stored, current: new CurrentKeys(stored.current, ranges), tombstones: new Tombstones(stored, ranges) };
}

/** A change to a key first cuts it out of its range. */
class DeferringTable<Rows extends KeyTable> {
  protected readonly rows: Rows;
  protected readonly ranges: RangeTombstones;

  constructor(rows: Rows, ranges: RangeTombstones) {
    this.rows = rows;
    this.ranges = ranges;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.ranges.release(key);
    this.rows.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.ranges.release(key);
    this.rows.delete(key);
  }

  clear(): void {
    this.rows.clear();
  }
}

class CurrentKeys extends DeferringTable<Tables["current"]> {
  get(key: Uint8Array): Uint8Array | undefined {
    return this.ranges.find(key) === undefined ? this.rows.get(key) : undefined;
  }

  count(from: Uint8Array, to: Uint8Array | undefined): number {
    return this.#gaps({ from, to }, false).reduce((sum, gap) => sum + this.rows.count(gap.from, gap.to), 0);
  }

  visit(from: Uint8Array, to: Uint8Array | undefined, visitor: (value: Uint8Array) => boolean): void {
    if (this.ranges.isEmpty) return this.rows.visit(from, to, visitor);
    const scan = { goesOn: true };
    for (const gap of this.#gaps({ from, to }, false)) {
      this.rows.visit(gap.from, gap.to, (value) => (scan.goesOn = visitor(value)));
      if (!scan.goesOn) return;
    }
  }

  range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): IteratorObject<TableEntry, void> {
    if (this.ranges.isEmpty) return this.rows.range(from, to, options);
    return this.#gaps({ from, to }, options.reverse === true)
      .flatMap((gap) => this.rows.range(gap.from, gap.to, options))
      .take(options.limit ?? Infinity);
  }

  /** The parts of the bounds that no range tombstone covers. */
  *#gaps(bounds: KeyBounds, reverse: boolean): Generator<KeyBounds, void> {
    let rest = bounds;
    for (const covered of this.ranges.within(bounds.from, bounds.to, reverse)) {
      const below = { from: rest.from, to: covered.from };
      const above = { from: covered.to, to: rest.to };
      const gap = reverse ? above : below;
      if (!isEmpty(gap)) yield gap;
      rest = reverse ? below : above;
    }
    if (!isEmpty(rest)) yield rest;
  }
}

class Tombstones extends DeferringTable<KeyTable> {
  /** It still has the rows that a range tombstone covers. */
  readonly #current: KeyTable;

  constructor({ tombstones, current }: Tables, ranges: RangeTombstones) {
    super(tombstones, ranges);
    this.#current = current;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const range = this.ranges.find(key);
    return range !== undefined && this.#current.get(key) !== undefined ? range.value : this.rows.get(key);
  }

  range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): IteratorObject<TableEntry, void> {
    const current = this.#current;
    const stored = this.rows.range(from, to, options);
    if (this.ranges.isEmpty) return stored;
    const reverse = options.reverse === true;
    const deferred = this.ranges
      .within(from, to, reverse)
      .flatMap((part) =>
        current.range(part.from, part.to, { reverse, keysOnly: true }).map(({ key }) => ({ key, value: part.value })),
      );
    return mergeRows(deferred, stored, reverse)
      .map(({ entry }) => entry)
      .take(options.limit ?? Infinity);
  }
}

function isEmpty({ from, to }: KeyBounds): boolean {
  return to !== undefined && compareBytes(from, to) >= 0;
}
