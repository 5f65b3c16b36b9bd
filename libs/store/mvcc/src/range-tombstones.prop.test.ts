// Proves that tables with range tombstones read exactly like tables whose rows are deleted at once, through overlapping
// deletes, puts into deleted ranges, sweeps in the middle of a delete, and restarts.
import { deepEqual } from "node:assert/strict";
import { createPrng, emptyBytes } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { expect, test } from "vitest";
import { deferringTables } from "./deferring-tables.ts";
import { type RangeTombstone, RangeTombstones } from "./range-tombstones.ts";
import { encodeU64 } from "./row-keys.ts";
import { openTables, type Tables } from "./tables.ts";

const rowsOf = ({ current, tombstones, meta }: Tables) =>
  [current, tombstones, meta].map((table) => [...table.range(emptyBytes, undefined)]);

test.each([1, 2, 3, 4, 5])("deferred deletes equal immediate ones (seed %d)", (seed) => {
  const prng = createPrng(`range tombstones ${seed}`);
  // A key that ends with a zero directly follows the one without it.
  const randomKey = () => Uint8Array.from({ length: 1 + prng.below(3) }, () => prng.below(3));
  const randomEnd = () => (prng.chance(0.2) ? undefined : randomKey());
  const storage = new MemoryStorage();
  const model = openTables(storage, "a");
  const stored = openTables(storage, "b");
  let ranges = new RangeTombstones(stored);
  let rangesMax = 0;

  const change = (tables: Tables, revision: number): void => {
    const key = randomKey();
    if (prng.chance(0.85)) {
      const isPut = prng.chance(0.9);
      for (const { current, tombstones } of [model, tables]) {
        if (isPut) current.put(key, encodeU64(revision));
        tombstones.delete(key);
      }
      return;
    }
    let previous: RangeTombstone | undefined;
    for (const row of model.current.range(key, randomEnd()).toArray()) {
      model.current.delete(row.key);
      model.tombstones.put(row.key, encodeU64(revision));
      previous = ranges.delete(row.key, revision, previous);
      if (prng.chance(0.1)) ranges.sweep(1 + prng.below(20), () => prng.chance(0.2));
    }
  };

  for (let revision = 1; revision <= 600; revision++) {
    const tables = deferringTables(stored, ranges);
    storage.write(() => change(tables, revision));
    const from = randomKey();
    const to = randomEnd();
    const options = { reverse: prng.chance(0.5), limit: prng.pick([2, 100]) };
    const read = ({ current, tombstones }: Tables) => [
      current.count(from, to),
      [current, tombstones].map((table) => [table.get(from), ...table.range(from, to, options)]),
    ];
    deepEqual(read(tables), read(model));
    rangesMax = Math.max(rangesMax, ranges.within(emptyBytes, undefined, false).toArray().length);
    if (!prng.chance(0.1)) continue;
    storage.write(() => ranges.settle());
    ranges = new RangeTombstones(stored);
  }
  storage.write(() => ranges.sweep(1_000));
  deepEqual(rowsOf(stored), rowsOf(model));
  expect(rangesMax).toBeGreaterThan(3);
});
