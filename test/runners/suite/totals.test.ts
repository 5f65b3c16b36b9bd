// Proves that under CI a skipped test fails the run unless it is listed, and that no failure is lost from the closing line.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../../static/docs/documents.ts";
import { allowedSkips } from "./allowed-skips.ts";
import { type Report, Totals } from "./totals.ts";

const listedFile = "test/fixtures/image/effective-uid.test.ts";
const listedName = "the arm64 program does too";

/** One test that passed, and the one that is described. */
function report(file: string, fullName: string, status: string, message = ""): Report {
  const assertionResults = [
    { status: "passed", fullName: "first" },
    { status, fullName },
  ];
  return { testResults: [{ name: join(repository, file), message, assertionResults }] };
}

test.each([
  ["a skip outside CI", false, report("a.test.ts", "second", "skipped"), 0, "1 passed, 0 failed"],
  ["a skip under CI", true, report("a.test.ts", "second", "skipped"), 0, "1 passed, 1 failed"],
  ["a listed skip", true, report(listedFile, listedName, "skipped"), 0, "1 passed, 0 failed"],
  ["another test of a listed file", true, report(listedFile, "second", "skipped"), 0, "1 passed, 1 failed"],
  ["a listed name in another file", true, report("a.test.ts", listedName, "skipped"), 0, "1 passed, 1 failed"],
  ["a failed test", false, report("a.test.ts", "second", "failed"), 1, "1 passed, 1 failed"],
  ["a failed hook", true, report("a.test.ts", "second", "skipped", "no cluster"), 1, "1 passed, 1 failed"],
  ["an error outside any test", false, report("a.test.ts", "second", "passed"), 1, "2 passed, 1 failed"],
])("%s", (_, isStrict, result, exitCode, closingLine) => {
  const totals = new Totals(isStrict);
  totals.add("unit", result, exitCode);
  expect(totals.summary().trimEnd().split("\n").at(-1)).toBe(closingLine);
  expect(totals.verdict).toBe(closingLine.endsWith(" 0 failed") ? "pass" : "fail");
});

test("a run without any test is no success", () => {
  expect(new Totals(false).verdict).toBe("fail");
});

test("a run with nothing but listed skips is inconclusive", () => {
  const totals = new Totals(true);
  const assertionResults = [{ status: "skipped", fullName: listedName }];
  totals.add("unit", { testResults: [{ name: join(repository, listedFile), message: "", assertionResults }] }, 0);
  expect(totals.verdict).toBe("inconclusive");
});

test("allowed skips name files that exist", () => {
  expect(allowedSkips.filter(({ file }) => !existsSync(join(repository, file)))).toEqual([]);
});
