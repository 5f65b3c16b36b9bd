// Proves that members agree although their snapshot transfers are cut by resets and power losses.
import { expect, test } from "vitest";
import { snapshots } from "./corners.ts";
import { runSeed } from "./run-seed.ts";

const corner = {
  ...snapshots,
  cutsTransfers: true,
  faults: [],
  clients: 2,
  watchers: 1,
  thinkMs: 40,
  safetyMs: 12_000,
  heartbeatMs: 50,
  electionMs: 250,
};
const seedsMax = 8;

test("copies continue across resets and after power losses", { timeout: 300_000 }, async () => {
  const unseen = new Set(["copy installed across a reset", "copy installed after an unfinished one"]);
  for (let seed = 1; seed <= seedsMax && unseen.size > 0; seed++) {
    const { violations, counts } = await runSeed(seed, {
      change: (options) => ({ ...options, ...corner }),
    });
    expect(violations).toEqual([]);
    for (const [name] of counts) unseen.delete(name);
  }
  expect([...unseen]).toEqual([]);
});
