// Proves that the benchmark's verdict and its search give known answers.
import { expect, test } from "vitest";
import { percentile } from "../../harness/percentile.ts";
import { largestLoad } from "./search.ts";
import { growthOf, judged, missedLimits } from "./verdict.ts";

const within = {
  [judged.write]: 1_000,
  [judged.startup]: 5_000,
  [judged.growth]: 30,
  [judged.unstarted]: 0,
  [judged.lostNodes]: 0,
  [judged.renewals]: 90,
};

test("each limit fails the load by itself, and so does a missing figure", () => {
  expect(missedLimits([within], { rate: 30 })).toEqual([]);
  for (const [name, limit] of Object.entries(within)) {
    const beyond = limit + (name === judged.renewals ? -1 : 1);
    expect(missedLimits([{ ...within, [name]: beyond }], { rate: 30 })).toEqual([`${name}: ${beyond}`]);
  }
  expect(missedLimits([{}], { rate: 30 })).toHaveLength(Object.keys(judged).length);
});

test("a spike is no growth of the backlog, but a trend is", () => {
  expect(growthOf([5, 5, 5, 5, 5, 5, 5, 300, 5])).toBe(0);
  expect(growthOf([0, 10, 20, 30, 40, 50, 60, 70, 80])).toBe(60);
});

test("the 99th percentile of 200 values is the third largest", () => {
  const values = Array.from({ length: 200 }, (_, i) => 200 - i);
  expect(percentile(values, 99)).toBe(198);
});

test.each([0.3, 1, 1.2, 3.3])("the search encloses a capacity of %d times the first load", async (capacity) => {
  const { held = Number.NaN, missed = Number.NaN } = await largestLoad(async (factor) => factor <= capacity, 10);
  expect(held).toBeLessThanOrEqual(capacity);
  expect(missed).toBeGreaterThan(capacity);
  expect(missed / held).toBeLessThanOrEqual(1.15);
});

test("the search ends at the largest load that can be generated, and when nothing is held", async () => {
  expect(await largestLoad(async () => true, 2)).toEqual({ held: 2 });
  expect((await largestLoad(async () => false, 2)).held).toBeUndefined();
});
