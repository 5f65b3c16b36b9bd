// Tests that a store recovers when its machines return from power losses with new or swapped addresses: all the usual
// invariants hold, and in the end each member is listed at its current address.
import { expect, test } from "vitest";
import { crashes } from "./store/corners.ts";
import { runSeed } from "./store/run-seed.ts";

test.each([1, 2, 3, 4])(
  "machines with new addresses, seed %i",
  async (seed) => {
    const { violations, counts } = await runSeed(seed, {
      change: (options) => ({ ...options, ...crashes, moves: true, safetyMs: 8_000, faultEveryMs: 1_500 }),
    });
    expect(violations).toEqual([]);
    expect(counts.get("moved")).toBeGreaterThan(2);
  },
  60_000,
);
