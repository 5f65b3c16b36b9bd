// Proves on real processes, under checked traffic, that a member repairs a flipped bit, and a file that is cut, deleted or old.
// It is the short form of test/judges/damage, which the nightly run has.
import { expect, test } from "vitest";
import { keelson } from "./local-cluster.ts";

test(
  "`keelson chaos file-damage` finds no wrong answer, and three equal voters after each damage",
  { timeout: 420_000 },
  async () => {
    const { out, err } = await keelson("chaos", "file-damage", "--faults=4", "--seed=1", "--json", "--port-base=30780");
    expect(out, err).toMatch(/^\{/);
    const report = JSON.parse(out) as {
      readonly violations: readonly unknown[];
      readonly recoveries: readonly unknown[];
    };
    expect(report.violations).toEqual([]);
    expect(report.recoveries.length).toBeGreaterThanOrEqual(4);
  },
);
