// Proves that the MVCC store reaches the earlier data formats through one file, and tests for a format nowhere else.
import { expect, test } from "vitest";
import { isTest, readSources } from "./sources.ts";

const root = "libs/store/mvcc/src/";
const engine = readSources(root).filter(({ path }) => !isTest(path) && !path.startsWith(`${root}legacy/`));

test("only one file imports the folder legacy", () => {
  const importers = engine.filter(({ imports }) => imports.some((specifier) => specifier.includes("/legacy/")));
  expect(importers.map(({ path }) => path)).toEqual([`${root}store-parts.ts`]);
});

test("only that file and the format row compare a layout", () => {
  const comparing = engine.filter(({ text }) => /valueLayout [!=]==/.test(text));
  expect(comparing.map(({ path }) => path).toSorted()).toEqual([`${root}store-parts.ts`, `${root}table-format.ts`]);
});
