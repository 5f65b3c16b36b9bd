// A short run of the judge of recoveries. The nightly tier `recoveries` runs fresh seeds.
import { expect, test } from "vitest";
import { runRecoverySeed } from "./run-recovery-seed.ts";

const seeds = Array.from({ length: 16 }, (_, i) => i + 1);

test("no sequence of disasters and recoveries breaks a guarantee", { timeout: 300_000 }, async () => {
  const seen = new Set<string>();
  for (const seed of seeds) {
    const { violations, counts } = await runRecoverySeed(seed, { narrowed: {} });
    expect(violations, `npm run sim -- --world recoveries --seed ${seed}`).toEqual([]);
    for (const name of counts.keys()) seen.add(name);
  }
  const kinds = ["force-new-cluster", "take-over", "restore of 1", "restore of 3", "machine: takeover"];
  expect([...seen]).toEqual(
    expect.arrayContaining([...kinds, "lost writes", "refused: the clock is behind", "feed reset: restore"]),
  );
});

test("members that an earlier restore of their snapshot has stopped keep their data", async () => {
  const { violations, counts } = await runRecoverySeed(1_068, { narrowed: {} });
  expect(violations).toEqual([]);
  expect([...counts.keys()]).toContain("followed the advice of raft.other-directory");
});

test("a member whose log has the losing proposals of a lineage ID is not forced beside the recovered store", async () => {
  const { violations, counts } = await runRecoverySeed(212_351_697, { narrowed: {} });
  expect(violations).toEqual([]);
  expect([...counts.keys()]).toContain("refused: already recovered");
});

test("a seed always gives the same run", { timeout: 300_000 }, async () => {
  const traceOf = async (): Promise<number> =>
    (await runRecoverySeed(1, { narrowed: { subject: "import" } })).traceHash;
  expect(await traceOf()).toBe(await traceOf());
});
