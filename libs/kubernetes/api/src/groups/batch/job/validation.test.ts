// Tests that validation of a Job's per-index limits and success policy matches upstream's, including the messages.
import { expect, it } from "vitest";
import type { Job, JobSpec, SuccessPolicyRule } from "../../../gen/batch-v1.ts";
import { validateJob } from "./validation.ts";
import { Problems } from "../../../validation/problems.ts";

function problemsOf(spec: Partial<JobSpec>): readonly string[] {
  const problems = new Problems();
  const template = {
    metadata: { labels: { a: "b" } },
    spec: { restartPolicy: "Never", containers: [{ name: "main", image: "i" }] },
  };
  const indexed = { completionMode: "Indexed", completions: 5, selector: { matchLabels: { a: "b" } }, template };
  validateJob({ metadata: {}, spec: { ...indexed, ...spec } } as Job, problems);
  return problems.found
    .map(({ field, message }) => `${field}: ${message}`)
    .filter((text) => /ndex|successPolicy|parallelism/.test(text));
}

it("limits per index belong to Indexed jobs, and are bounded for large ones", () => {
  expect(problemsOf({ backoffLimitPerIndex: 1, maxFailedIndexes: 5 })).toEqual([]);
  expect(problemsOf({ backoffLimitPerIndex: 1, completionMode: "NonIndexed" })).toEqual([
    "spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode",
  ]);
  expect(problemsOf({ maxFailedIndexes: 6 })).toEqual([
    "spec.backoffLimitPerIndex: Required value: when maxFailedIndexes is specified",
    "spec.maxFailedIndexes: Invalid value: 6: must be less than or equal to completions",
  ]);
  const large = { backoffLimitPerIndex: 1, completions: 100_001, parallelism: 10_001 };
  expect(problemsOf(large)).toEqual([
    "spec.maxFailedIndexes: Required value: must be specified when completions is above 100000",
    expect.stringContaining("must be less than or equal to 10000 when completions are above 100000 and used with"),
  ]);
});

it("a success policy names indexes and counts that can be reached", () => {
  const rule = (one: SuccessPolicyRule): readonly string[] =>
    problemsOf({ successPolicy: { rules: [one] } }).map((text) => text.replace("spec.successPolicy.rules[0]", ""));
  expect(rule({ succeededIndexes: "0,2-4", succeededCount: 4 })).toEqual([]);
  expect(rule({ succeededIndexes: "0,2-3", succeededCount: 4 })).toEqual([
    ".succeededCount: Invalid value: 4: must be less than or equal to 3 (the number of indexes in the specified succeededIndexes field)",
  ]);
  expect(rule({})).toEqual([": Required value: at least one of succeededCount or succeededIndexes must be specified"]);
  expect(rule({ succeededCount: 6 })).toEqual([expect.stringContaining("5 (the number of specified completions)")]);
  const parsing = (text: string): string =>
    rule({ succeededIndexes: text })[0]?.replace(/^.*error parsing succeededIndexes: /, "") ?? "fine";
  expect(parsing("1-2-3")).toContain('the fragment "1-2-3" violates the requirement');
  expect(parsing("a")).toBe('cannot convert string to integer for index: "a"');
  expect(parsing("3,5")).toBe('too large index: "5"');
  expect(parsing("3,3")).toBe("non-increasing order, previous: 3, current: 3");
  expect(parsing("")).toBe("fine");
  expect(problemsOf({ completionMode: "NonIndexed", successPolicy: { rules: [] } })).toEqual([
    expect.stringContaining("requires indexed completion mode"),
  ]);
});
