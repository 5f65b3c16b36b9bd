// Proves that one seed of each workload ends with a clean ledger, and that a seed determines its run.
import { workloadNames } from "@keelson/operator-chaos";
import { expect, test } from "vitest";
import { runLedgerSeed } from "./run-ledger-seed.ts";

const timeout = 300_000;

test.for(workloadNames.map((_, i) => i + 1))("seed %i", { timeout }, async (seed) => {
  const { violations } = await runLedgerSeed(seed);
  expect(violations, `npm run sim -- --world ledger --seed ${seed}`).toEqual([]);
});

test("a seed gives the same trace twice", { timeout }, async () => {
  const first = await runLedgerSeed(16);
  expect((await runLedgerSeed(16)).traceHash).toBe(first.traceHash);
});
