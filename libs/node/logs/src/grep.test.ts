// Tests that a pattern matches a line as a terminal shows it.
import { expect, test } from "vitest";
import { compileGrep } from "./grep.ts";

test.each([
  ["ERROR: db", true],
  ["(?i)^error: db", true],
  [String.raw`\x1b\[31m`, true],
  ["ERROR:db", false],
])("%s in a coloured line: %s", (pattern, isFound) => {
  expect(compileGrep(pattern)("\u001b[31mERROR:\u001b[0m db is gone")).toBe(isFound);
});
