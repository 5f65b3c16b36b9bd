// Proves that the manual explains every reason of a finding, and no other.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

function wordsIn(path: string, pattern: RegExp): readonly string[] {
  return [...(readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8").match(pattern) ?? [])].sort();
}

test("docs/reference/reasons.md has each reason once", () => {
  const reasons = wordsIn("libs/history/findings/src/reasons.ts", /(?<=\| ")\w+/g);
  expect(reasons).toContain("KeyNotFound");
  expect(wordsIn("docs/reference/reasons.md", /(?<=`)[A-Z]\w+(?=`)/g)).toEqual(reasons);
});
