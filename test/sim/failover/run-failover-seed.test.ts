// Proves that seeds of each plot pass, that the judge notices a missing fence, and that a seed determines its run.
import { expect, test } from "vitest";
import { runFailoverSeed } from "./run-failover-seed.ts";

const timeout = 120_000;

test.for(Array.from({ length: 24 }, (_, i) => i + 1))("seed %i", { timeout }, async (seed) => {
  const { violations } = await runFailoverSeed(seed);
  expect(violations, `npm run sim -- --world failover --seed ${seed}`).toEqual([]);
});

test("without the fence, two holders interleave", { timeout }, async () => {
  const narrowed = { plot: "mixed", faults: ["partition"], withoutFence: true };
  const { violations } = await runFailoverSeed(1, { narrowed });
  expect(violations.join()).toContain("two holders interleave");
});

test("a seed gives the same trace twice", { timeout }, async () => {
  const first = await runFailoverSeed(1);
  expect((await runFailoverSeed(1)).traceHash).toBe(first.traceHash);
});
