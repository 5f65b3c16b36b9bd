// Proves that the checker of an application's connections finds late failures, and gives no verdict without evidence.
import { expect, test } from "vitest";
import { isExposed, judgePaths, type ProbeRecord } from "../../../chaos/checkers/connections.ts";
import type { Recovery } from "../../../chaos/contract.ts";
import { missedObjectives, type RunResult } from "../../../chaos/result.ts";
import { applicationScenarios } from "../../../chaos/scenarios/application.ts";

const faultMs = 1_000;

/** An attempt every 50 ms until `untilMs`, answered by the nodes `a` and `b` in turn. */
function probe(untilMs: number, fails: (ms: number) => boolean = () => false): ProbeRecord {
  const attempts = Array.from({ length: untilMs / 50 }, (_, i) => ({
    probe: 0,
    startedMs: i * 50,
    ...(fails(i * 50) ? { error: "timeout" } : { node: i % 2 === 0 ? "a" : "b" }),
  }));
  return { path: "ClusterIP", loses: "b", attempts };
}

test("the last failure of any probe of a path counts, also after a long calm", () => {
  const probes = [probe(20_000, (ms) => ms < 2_000), probe(20_000, (ms) => ms === 9_000)];
  expect(judgePaths(probes, { faultMs, nowMs: 20_000 })).toEqual([
    { path: "ClusterIP", lastFailureMs: 8_000, lastError: "timeout", hasRecovered: true },
  ]);
});

test("a failure before the fault does not count", () => {
  const [outcome] = judgePaths([probe(9_000, (ms) => ms === 500)], { faultMs, nowMs: 9_000 });
  expect(outcome).toMatchObject({ lastFailureMs: 0, hasRecovered: true });
});

test.each([
  ["one attempt in five still fails", probe(20_000, (ms) => ms % 250 === 0)],
  ["its prober has ended", probe(1_500)],
  ["the attempts that would fail have not timed out yet", probe(20_000, (ms) => ms < 17_500)],
])("a path has not recovered while %s", (_, record) => {
  expect(judgePaths([probe(20_000), record], { faultMs, nowMs: 20_000 })).toMatchObject([{ hasRecovered: false }]);
});

test("a probe is exposed only if it works, and uses the pod that it is to lose", () => {
  expect(isExposed(probe(1_000))).toBe(true);
  expect(isExposed({ ...probe(1_000), loses: "c" })).toBe(false);
  expect(isExposed(probe(1_000, (ms) => ms === 900))).toBe(false);
  expect(isExposed(probe(0))).toBe(false);
});

test("each path is held to its own objective", () => {
  const missed = (...recoveries: Recovery[]): string[] =>
    missedObjectives({ scenario: applicationScenarios[0], recoveries } as unknown as RunResult);
  const moving = { label: "floating IP", objectiveMs: 5_000 };
  expect(missed({ label: "ClusterIP", ms: 2_900 }, { ...moving, ms: 4_900 })).toEqual([]);
  expect(missed({ label: "ClusterIP", ms: 3_100 }, { ...moving, ms: 5_100 })).toEqual([
    "worst 3100 ms, objective 3000 ms",
    "worst 5100 ms, objective 5000 ms",
  ]);
});
