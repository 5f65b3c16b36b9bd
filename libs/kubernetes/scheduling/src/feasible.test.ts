// Tests that the number of nodes to score matches upstream up to 5,000 nodes, and then stops growing unless a
// percentage is configured.
import { expect, test } from "vitest";
import { sampleSize } from "./feasible.ts";

test.each([
  [100, 0, 100],
  [101, 0, 100],
  [1_000, 0, 420],
  [5_000, 0, 500],
  [50_000, 0, 500],
  [50_000, 20, 10_000],
  [50_000, 100, 50_000],
])("of %i nodes with a share of %i%%, %i are enough", (nodes, percentage, enough) => {
  expect(sampleSize(nodes, percentage)).toBe(enough);
});
