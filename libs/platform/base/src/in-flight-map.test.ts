// Compares InFlightMap with Map over enough deletions that its entries move several times.
import { expect, test } from "vitest";
import { InFlightMap } from "./in-flight-map.ts";
import { createPrng } from "./mod.ts";

test.each([10, 1_000])("it has the entries of a Map, in the same order (%i keys)", (keys) => {
  const prng = createPrng(keys);
  const [map, model] = [new InFlightMap<number, number>(), new Map<number, number>()];
  for (let step = 0; step < 20_000; step++) {
    const key = prng.below(keys);
    const isSet = prng.chance(0.5);
    for (const one of [map, model]) {
      if (step === 15_000) one.clear();
      else if (isSet) one.set(key, step);
      else one.delete(key);
    }
    if (step % 500 !== 0) continue;
    expect([map.size, map.get(key), map.has(key)]).toEqual([model.size, model.get(key), model.has(key)]);
    expect([...map]).toEqual([...model]);
  }
});

test("an iteration sees the deletions and updates that are made during it", () => {
  const map = new InFlightMap<number, number>();
  for (let key = 0; key < 2_000; key++) map.set(key, 0);
  const seen: number[] = [];
  for (const [key, value] of map) {
    seen.push(value);
    map.delete(key);
    map.delete(key + 1);
    if (map.has(key + 2)) map.set(key + 2, key + 2);
  }
  expect(seen).toEqual(Array.from({ length: 1_000 }, (_, index) => 2 * index));
});
