// Proves that every seed that once found a bug in the store runs without a violation, twice with the same trace.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeOptions } from "./worlds.ts";
import { runSeed } from "./store/run-seed.ts";

const found = readFileSync(join(import.meta.dirname, "seeds.txt"), "utf8")
  .split("\n")
  .filter((line) => /^\d/.test(line))
  .map((line) => Number.parseInt(line, 10));

test.each([...new Set(found)])(
  "seed %i",
  async (seed) => {
    const first = await runSeed(seed);
    expect(first.violations, `npm run sim -- --seed ${seed}\n${describeOptions(first.options)}`).toEqual([]);
    const second = await runSeed(seed);
    expect(second.traceHash).toBe(first.traceHash);
  },
  300_000,
);
