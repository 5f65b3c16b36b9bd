// Proves that a layer behaves like an ordered map, with thousands of keys that share a prefix, undone writes, and
// ranges that continue while new keys are sorted in.
import { createPrng, emptyBytes, OrderedMap, type Prng, text, toHex, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { type Change, ChangeLayer, deleted } from "./change-layer.ts";
import { hashOf, KeyNumbers } from "./key-numbers.ts";

const keyOf = (prng: Prng): Uint8Array =>
  Uint8Array.from({ length: 1 + prng.below(11) }, () => prng.pick([0, 0, 127, 255]));
const shown = (changes: Iterable<Change>): string =>
  [...changes].map(([key, value]) => `${toHex(key)}=${text(value)}`).join();

test.each([1, 2, 3])("random writes, seed %i", (seed) => {
  const prng = createPrng(seed);
  const layer = new ChangeLayer({ cleared: false });
  const model = new OrderedMap<Uint8Array>();
  for (let write = 0; write < 200; write++) {
    const changes = Array.from({ length: prng.below(60) }, (_, i): Change => [keyOf(prng), utf8(`${write}.${i}`)]);
    for (const [key, value] of changes) layer.set(key, value);
    if (prng.chance(0.2)) layer.undo();
    else {
      layer.keep();
      for (const [key, value] of changes) model.set(key, value);
    }
    for (const [key] of changes) expect(layer.get(key, hashOf(key))).toBe(model.get(key));
    if (prng.chance(0.6)) continue;
    const [from, to] = [keyOf(prng), prng.chance(0.2) ? undefined : keyOf(prng)];
    expect(shown(layer.range(from, to, false))).toBe(shown(model.range(from, to)));
    expect(shown(layer.range(from, to, true))).toBe(shown(model.rangeReverse(from, to)));
  }
  expect(model.size).toBeGreaterThan(1_000);
});

test.each([false, true])("a range (backwards: %s) has each of its keys once while others come", (reverse) => {
  const layer = new ChangeLayer({ cleared: false });
  const names = ["m1", "m2", "m3", "m4"];
  for (const name of names) layer.set(utf8(name), emptyBytes);
  const seen: string[] = [];
  for (const [key] of layer.range(utf8("m"), utf8("n"), reverse)) {
    if (seen.push(text(key)) > 10) break;
    for (const outside of ["a", "z"]) layer.set(utf8(`${outside}${seen.length}`), emptyBytes);
    layer.range(emptyBytes, undefined, false).next();
  }
  expect(seen).toEqual(reverse ? names.toReversed() : names);
});

test("keys with the same hash stay apart", () => {
  const keys = new KeyNumbers();
  const numbers = Array.from({ length: 50 }, (_, i) => i);
  expect(numbers.map((i) => keys.add(utf8(String(i)), -1))).toEqual(numbers);
  expect([...numbers, 50].map((i) => keys.find(utf8(String(i)), -1))).toEqual([...numbers, -1]);
});

test("nothing shows through a cleared layer", () => {
  expect(new ChangeLayer({ cleared: true }).get(utf8("a"), hashOf(utf8("a")))).toBe(deleted);
});
