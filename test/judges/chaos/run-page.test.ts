// Proves that the HTML report shows faults, leaders and verdicts, keeps text as text, and stays small.
import { expect, test } from "vitest";
import type { Scenario } from "../../../chaos/contract.ts";
import type { RunResult } from "../../../chaos/result.ts";
import { htmlReport } from "../../../chaos/run-page.ts";

function resultWith(text: string, calls: number): RunResult {
  return {
    scenario: { name: text, fault: text, invariant: text, objective: text, objectiveMs: 100 } as Scenario,
    startedMs: 0,
    endMs: 10_000,
    marks: [
      { kind: "leader", label: text, atMs: 0, leader: { name: text, term: 7 } },
      { kind: "fault", label: text, atMs: 2_000 },
      { kind: "heal", label: text, atMs: 3_000 },
    ],
    recoveries: [{ label: text, ms: 250 }],
    checkers: ["linearizability", "watch"],
    violations: [{ checker: "watch", text }],
    calls: Array.from({ length: calls }, (_, i) => ({ callMs: i % 9_000, returnMs: (i % 9_000) + 5, ok: i % 50 > 0 })),
    counts: { [text]: 1 },
  };
}

function render(text: string, calls: number): string {
  return htmlReport(resultWith(text, calls), { seed: 1, seconds: 10, machine: text, date: text, load: 0 }, "violation");
}

test("names each checker's verdict, the missed objective, the fault and the leader's term", () => {
  const text = render("x", 100)
    .replace(/<[^>]*>/g, " ")
    .replace(/\s+/g, " ");
  for (const part of ["linearizability ✓ passed", "watch ✗ violated", "✗ missed", "2.00 s fault 1", "term 7"])
    expect(text).toContain(part);
});

test("markup in any field adds no element, and the page refers to nothing outside itself", () => {
  const tagsOf = (page: string): unknown => page.match(/<[^>]*>/g);
  const page = render(`</title><b class="x">'&`, 100);
  expect(tagsOf(page)).toEqual(tagsOf(render("plain", 100)));
  expect(page).not.toMatch(/<script|src=|href=|url\(/);
});

test("a long run makes no large page, and one without calls no broken chart", () => {
  expect(render("x", 300_000).length).toBeLessThan(100_000);
  expect(render("x", 0)).not.toMatch(/NaN|Infinity|Latency/);
});
