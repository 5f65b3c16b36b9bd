// Proves on real processes that each write takes effect as it was answered, while store members and API servers are
// killed and paused, and their requests and responses are lost.
import { expect, test } from "vitest";
import { programsIn } from "../ledger/control-plane.ts";
import { runFaults } from "../ledger/faults.ts";

test("the ledger is clean after one round of every fault", { timeout: 600_000 }, async () => {
  const { verdict, problems } = await runFaults({ programs: programsIn(), seed: 1, rounds: 1, pauseMs: 1_000 });
  expect(problems).toEqual([]);
  expect(verdict.refused, "the writers competed").toBeGreaterThan(0);
  expect(verdict.unknown, "the faults struck writes").toBeGreaterThan(0);
});
