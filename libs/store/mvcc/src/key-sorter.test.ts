// Proves that dropping keys in place keeps the right ones, across pages and with keys of very different lengths.
import { createPrng, runToEnd, text, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { KeySorter } from "./key-sorter.ts";
import { StepMeter } from "./steps.ts";

test("keepFirst keeps the lowest ranks, and ties in the order of their arrival", () => {
  const prng = createPrng("key sorter");
  const sorter = new KeySorter(new StepMeter({ rows: 1_000, bytes: Infinity }));
  const at = (number: number) => ({ key: text(sorter.key(number)), rank: sorter.rank(number) });
  let expected: { key: string; rank: number }[] = [];
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 10_000; i++) {
      const added = { key: `${round}/${i}`.padEnd(i < 5_000 ? 1 : prng.below(100), "k"), rank: prng.below(50) };
      sorter.add(utf8(added.key), added.rank);
      expected.push(added);
    }
    expected = expected.toSorted((a, b) => a.rank - b.rank).slice(0, 6_000);
    expect(at(runToEnd(sorter.keepFirst(6_000)))).toEqual(expected.at(-1));
    expect(Array.from(runToEnd(sorter.sort()), at)).toEqual(expected);
  }
});
