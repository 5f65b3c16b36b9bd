// Proves that a starved, undersampled or skipped run is inconclusive in every report, and that PASS never stands beside a
// missed objective.
import { AppError, must } from "@keelson/base";
import { expect, test } from "vitest";
import { runCampaign } from "../../../chaos/campaign.ts";
import { SyncFaults } from "../../../chaos/faults/syscalls.ts";
import { textReport } from "../../../chaos/report.ts";
import type { RunResult } from "../../../chaos/result.ts";
import { processScenarios } from "../../../chaos/scenarios/processes.ts";
import { summaryJson } from "../../../chaos/summary.ts";
import { exitCodes, judge, overallOutcome } from "../../../chaos/verdict.ts";

/** Its objectives are a median of 150 ms, and 500 ms at worst. */
const scenario = must(
  processScenarios.find(({ name }) => name === "leader-kill"),
  "the scenario exists",
);
const idle = { othersShare: 0, stolenShare: 0, waitedShare: 0 };
const busy = { ...idle, othersShare: 0.5 };

function resultOf(times: readonly number[]): RunResult {
  const recoveries = times.map((ms) => ({ label: "kill", ms }));
  return {
    scenario,
    startedMs: 0,
    endMs: 1,
    marks: [],
    recoveries,
    checkers: [],
    violations: [],
    calls: [],
    counts: {},
  };
}

test.for([
  { times: [90], machine: busy, verdict: "passed", word: "PASS", code: 0 },
  { times: [392], machine: idle, verdict: "undersampled", word: "INCONCLUSIVE", code: 2 },
  { times: [392, 392, 392, 90, 90], machine: idle, verdict: "missed", word: "FAIL", code: 1 },
  { times: [900], machine: idle, verdict: "missed", word: "FAIL", code: 1 },
  { times: [900], machine: busy, verdict: "starved", word: "INCONCLUSIVE", code: 2 },
])("recoveries of $times ms: $verdict", ({ times, machine, ...expected }) => {
  const verdict = judge(resultOf(times), undefined, machine);
  const [word] = textReport(resultOf(times), verdict).split(" ");
  expect({ verdict, word, code: exitCodes[overallOutcome([{ verdict: "passed" }, { verdict }])] }).toEqual(expected);
});

test("a violation fails on a busy machine too, and outweighs an inconclusive run", () => {
  const verdict = judge({ ...resultOf([900]), violations: [{ checker: "watch", text: "a gap" }] }, undefined, busy);
  expect(overallOutcome([{ verdict: "skipped" }, { verdict }])).toBe("fail");
});

test("a campaign with one skipped run has not passed", async () => {
  const words: unknown[] = [];
  const missing = new AppError("chaos.tool-missing", "strace is not installed");
  const runs = await runCampaign({
    runner: { run: (_, { seed }) => (seed === 1 ? Promise.resolve(resultOf([90])) : Promise.reject(missing)) },
    jobs: [{ scenario, seconds: 1 }],
    rounds: 2,
    seed: 1,
    portBase: 0,
    reportDir: undefined,
    repeatStarved: false,
    stopAtFailure: false,
    say: () => undefined,
    print: (_, text) => void words.push(text.split(" ")[0]),
    onStart: () => undefined,
  });
  expect(words).toEqual(["PASS", "INCONCLUSIVE"]);
  expect(summaryJson(runs)).toMatchObject({ passed: false, outcome: "inconclusive" });
});

test("a disk fault that strace cannot inject does not count as injected", async () => {
  const beyondPidMax = 2 ** 22 + 1;
  await expect(new SyncFaults().begin(beyondPidMax, { kind: "error" })).rejects.toThrow("strace");
});
