// Checks that the manual's list of kinds without an effect matches the API server's.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "./documents.ts";
import { withKinds } from "./kinds.ts";

test("docs/reference/unsupported.md lists the kinds without an effect: else run `npm run docs`", () => {
  const page = readFileSync(join(repository, "docs/reference/unsupported.md"), "utf8");
  expect(page).toBe(withKinds(page));
});
