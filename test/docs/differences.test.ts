// Proves that the manual lists the differences that the comparison with upstream accepts.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { withDifferences } from "./differences.ts";
import { repository } from "./documents.ts";

test("docs/start/differences.md lists every intended difference: else run `npm run docs`", () => {
  const page = readFileSync(join(repository, "docs/start/differences.md"), "utf8");
  expect(page).toBe(withDifferences(page));
});
