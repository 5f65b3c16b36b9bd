// Both forms of the backoff give the same delays, and jitter spreads them without passing the maximum.
import { expect, test } from "vitest";
import { backoffMs, nextBackoffMs, withJitter } from "./backoff.ts";
import { createPrng } from "./prng.ts";

test("the delay doubles from the minimum to the maximum", () => {
  const expected = [10, 20, 40, 80, 160, 300, 300];
  expect([1, 2, 3, 4, 5, 6, 7].map((failures) => backoffMs(failures, 10, 300))).toEqual(expected);
  expect([0, ...expected.slice(0, -1)].map((previousMs) => nextBackoffMs(previousMs, 10, 300))).toEqual(expected);
});

test("no count of failures leaves the range", () => {
  expect([0, 5_000].map((failures) => backoffMs(failures, 10, 300))).toEqual([10, 300]);
  expect(backoffMs(5_000, 0, 300)).toBe(0);
});

test("jitter covers the upper half of the delay", () => {
  const prng = createPrng(1);
  const hundreds = new Set(Array.from({ length: 200 }, () => Math.floor(withJitter(1_000, prng) / 100)));
  expect(hundreds).toEqual(new Set([5, 6, 7, 8, 9]));
});
