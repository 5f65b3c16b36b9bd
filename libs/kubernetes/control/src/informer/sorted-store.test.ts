// Proves that a list is always the sorted contents, and that earlier lists stay as they were.
import { createPrng } from "@keelson/base";
import { expect, it } from "vitest";
import { SortedStore } from "./sorted-store.ts";

it.each([1, 5, 100])("lists in key order after up to %i changes at a time", (changesMax) => {
  const prng = createPrng(changesMax);
  const store = new SortedStore<string>();
  const model = new Map<string, string>();
  const lists: (readonly string[])[] = [];
  const expected: string[][] = [];
  for (let step = 0; step < 300; step++) {
    for (let change = prng.below(changesMax + 1); change > 0; change--) {
      const key = `k${prng.below(200)}`;
      if (prng.chance(0.3)) for (const each of [store, model]) each.delete(key);
      else for (const each of [store, model]) each.set(key, `${key} at ${step}`);
    }
    lists.push(store.list());
    expected.push([...model.keys()].sort().map((key) => model.get(key) ?? ""));
    expect(store.list()).toBe(lists.at(-1));
  }
  expect(lists).toEqual(expected);
});
