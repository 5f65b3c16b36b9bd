// Checks that docs/reference/flags.md matches the programs' flags.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configurationPage } from "./configuration.ts";
import { repository } from "./documents.ts";

test("docs/reference/flags.md is up to date: else run `npm run docs`", () => {
  const page = readFileSync(join(repository, "docs/reference/flags.md"), "utf8");
  expect(page).toBe(configurationPage());
}, 120_000);
