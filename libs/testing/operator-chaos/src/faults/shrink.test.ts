// Proves that shrinking ends at a failing set from which nothing can be removed.
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { shrink } from "./shrink.ts";

function shrunk(
  all: readonly number[],
  fails: (some: readonly number[]) => boolean,
): { kept: readonly number[]; runs: number } {
  const attempts = shrink(all);
  let [attempt, runs] = [attempts.next(), 0];
  for (; attempt.done !== true; runs++) attempt = attempts.next(fails(attempt.value));
  return { kept: attempt.value, runs };
}

test("the last fault is tried first, and a single one not at all", () => {
  expect(shrunk([1, 2, 3], (some) => some.includes(3))).toEqual({ kept: [3], runs: 1 });
  expect(shrunk([1], () => true)).toEqual({ kept: [1], runs: 0 });
});

test("whichever sets fail, the result fails and no fault of it can be removed", () => {
  const all = [1, 2, 3, 4, 5];
  const sizes = new Set<number>();
  for (let seed = 0; seed < 200; seed++) {
    const fails = (some: readonly number[]): boolean =>
      some.length === all.length || (some.length > 0 && createPrng(`${seed} ${some.join()}`).chance(0.2));
    const { kept } = shrunk(all, fails);
    sizes.add(kept.length);
    expect(fails(kept)).toBe(true);
    expect(kept.filter((_, at) => fails(kept.toSpliced(at, 1)))).toEqual([]);
  }
  expect([...sizes].toSorted((a, b) => a - b)).toEqual(all);
});
