// Proves that the release check passes only if every step has, and that after a fix it repeats CI and what did not pass.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../../../static/docs/documents.ts";
import type { Verdict } from "../run-tier.ts";
import { checkRelease, type PassedSteps } from "./check.ts";
import { releaseSteps } from "./steps.ts";

async function check(commit: string, verdicts: Readonly<Record<string, Verdict>>, passedBefore: PassedSteps = {}) {
  const ran: string[] = [];
  const lines: string[] = [];
  let passed: PassedSteps = {};
  const verdict = await checkRelease({
    steps: ["ci", "seeds", "chaos", "parity"].map((name) => ({ name })),
    commit,
    passedBefore,
    run: async ({ name }) => {
      ran.push(name);
      return { verdict: verdicts[name] ?? "pass", summary: "its last line" };
    },
    save: (steps) => (passed = { ...steps }),
    nowMs: () => ran.length * 90_000,
    say: (line) => lines.push(line.replaceAll(/ +/g, " ")),
  });
  return { verdict, ran, lines, passed };
}

test("each step prints its verdict and its minutes", async () => {
  const { verdict, lines } = await check("a", { seeds: "fail" });
  expect(verdict).toBe("fail");
  expect(lines.slice(0, 2)).toEqual(["ok ci 1.5 min its last line", "FAIL seeds 1.5 min its last line"]);
  expect(lines).toHaveLength(4);
});

test("a step that was starved or skipped is no pass", async () => {
  expect((await check("a", { chaos: "inconclusive" })).verdict).toBe("inconclusive");
});

test("after a fix, CI and the steps that did not pass run again", async () => {
  const first = await check("a", { seeds: "fail", chaos: "inconclusive" });
  const second = await check("b", {}, first.passed);
  expect(second).toMatchObject({ verdict: "pass", ran: ["ci", "seeds", "chaos"] });
  expect(second.passed).toEqual({ ci: "b", seeds: "b", chaos: "b", parity: "a" });
});

test("without a fix, only the steps that did not pass run again", async () => {
  const first = await check("a", { chaos: "inconclusive" });
  expect(await check("a", {}, first.passed)).toMatchObject({ verdict: "pass", ran: ["chaos"] });
});

test("a fix that breaks CI fails the check", async () => {
  const first = await check("a", { seeds: "fail" });
  const second = await check("b", { ci: "fail" }, first.passed);
  expect(second.verdict).toBe("fail");
  expect(second.passed).not.toHaveProperty("ci");
});

test("every file that a step names exists", () => {
  const words = releaseSteps("0.0.0").flatMap(({ commands }) => commands({ seed: 1, scratch: "/scratch" }).flat());
  const files = words.filter((word) => /^(?:test|chaos|\.ci)\//.test(word));
  expect(files.length).toBeGreaterThan(10);
  expect(files.filter((file) => !existsSync(join(repository, file)))).toEqual([]);
});
