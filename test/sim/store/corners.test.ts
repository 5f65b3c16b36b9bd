// Runs the corners that no seed picks by itself.
import { expect, test } from "vitest";
import { constantDamage, damagedFiles, largeRevisions, longEntry, rollbacks } from "./corners.ts";
import { runSeed } from "./run-seed.ts";

test.each([
  { name: "a long entry", corner: longEntry, seed: 1 },
  { name: "large revisions", corner: largeRevisions, seed: 1 },
  { name: "rollbacks", corner: rollbacks, seed: 1 },
  { name: "damaged files", corner: damagedFiles, seed: 1 },
  { name: "an index that is damaged while a value is fetched", corner: constantDamage, seed: 993_171_257 },
])("$name", { timeout: 300_000 }, async ({ corner, seed }) => {
  const { violations } = await runSeed(seed, { change: (options) => ({ ...options, ...corner }) });
  expect(violations).toEqual([]);
});
