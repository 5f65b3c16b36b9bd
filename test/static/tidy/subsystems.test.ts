// Proves that the subsystems import each other in one direction only, which is the order of architecture.md's table.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fileOfEntry } from "./layers.ts";
import { isTest, readSources, repository } from "./sources.ts";

/** Each may import those before it. A file belongs to the last one that contains it. */
const subsystems = [
  "libs/platform",
  "libs/store",
  "libs/kubernetes",
  "libs/apiserver",
  "libs/node",
  "libs/history",
  "services",
  "libs/installer",
  "libs/preview",
  "libs/testing",
  "services/dashboard",
  "services/cli",
];

const product = readSources().filter(({ path }) => /^(libs|services)\/.*\/(src|web)\//.test(path) && !isTest(path));

test("every file belongs to a subsystem", () => {
  expect(product.length).toBeGreaterThan(1_000);
  expect(product.map(({ path }) => path).filter((path) => rankOf(path) < 0)).toEqual([]);
});

test("no subsystem imports a later one", () => {
  const upwards = product.flatMap(({ path, imports }) =>
    imports
      .filter((specifier) => rankOf(fileOfEntry(specifier)) > rankOf(path))
      .map((specifier) => `${path} imports ${specifier}`),
  );
  expect(upwards).toEqual([]);
});

test("architecture.md lists the subsystems in this order", () => {
  const page = readFileSync(join(repository, "docs/reference/architecture.md"), "utf8");
  const section = page.split(/^## /m).find((text) => text.startsWith("Subsystems\n")) ?? "";
  expect([...section.matchAll(/^\| \[?`([^`]+)`/gm)].map(([, folder]) => folder)).toEqual(subsystems);
});

function rankOf(path: string): number {
  return subsystems.findLastIndex((folder) => path.startsWith(`${folder}/`));
}
