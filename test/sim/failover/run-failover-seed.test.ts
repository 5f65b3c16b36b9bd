// Proves that seeds of each plot pass, that the judge notices a missing fence, and that a seed determines its run.
import { expect, test } from "vitest";
import { runFailoverSeed } from "./run-failover-seed.ts";

const timeout = 120_000;

test.for(Array.from({ length: 24 }, (_, i) => i + 1))("seed %i", { timeout }, async (seed) => {
  const { violations } = await runFailoverSeed(seed);
  expect(violations, `npm run sim -- --world failover --seed ${seed}`).toEqual([]);
});

test("without the fence, two holders interleave", { timeout }, async () => {
  const narrowed = { plot: "mixed", faults: ["partition"], faultEveryMs: 8_000, withoutFence: true };
  const violations: string[] = [];
  for (let seed = 1; seed <= 8; seed++) violations.push(...(await runFailoverSeed(seed, { narrowed })).violations);
  expect(violations.join()).toContain("two holders interleave");
});

test("a seed gives the same trace twice", { timeout }, async () => {
  const first = await runFailoverSeed(1);
  expect((await runFailoverSeed(1)).traceHash).toBe(first.traceHash);
});
