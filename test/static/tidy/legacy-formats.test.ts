// Proves that one file tells the data formats apart and reaches the earlier ones, and that only the reader of revisions
// asks whether one is large. Other code gets what differs between the formats from `Layout`.
import { expect, test } from "vitest";
import { isTest, readSources } from "./sources.ts";

const mvcc = "libs/store/mvcc/src/";
const service = "services/store/src/";
const sources = [...readSources("libs/store/"), ...readSources(service)].filter(
  ({ path }) => !isTest(path) && !path.includes("/test/") && !path.startsWith(`${mvcc}legacy/`),
);

const formatNames = String.raw`(?:dataFormat|valueLayout|historyIndex|valueLog)`;
/** A comparison, a `switch`, or a test for the presence of what only some formats have. */
const formatTest = new RegExp(
  [
    String.raw`\b${formatNames}\s*(?:[!=]==|[<>]=?\s|\?\.|\?\?|\?\s|&&|\|\|)`,
    String.raw`(?:[!=]==|\s[<>]=?)\s*[\w.#]*\b${formatNames}\b`,
    String.raw`\b(?:if|switch) \(!?[\w.#()]*\b${formatNames}\)`,
    String.raw`[!=]== "(?:inline|separate|sparse)"`,
    String.raw`\bformat (?:[!=]==|[<>]=?) [1-4]\b`,
  ].join("|"),
);

/** An assertion decides nothing, so it may name a format. */
const assertions = /^ *assert\(.*\);$/gm;

function filesWith(pattern: RegExp): readonly string[] {
  return sources
    .filter(({ text }) => pattern.test(text.replaceAll(assertions, "")))
    .map(({ path }) => path)
    .toSorted();
}

test("only one file imports the folder legacy", () => {
  const importers = sources.filter(({ imports }) => imports.some((specifier) => specifier.includes("/legacy/")));
  expect(importers.map(({ path }) => path)).toEqual([`${mvcc}data-format.ts`]);
});

test.each([
  "if (state.dataFormat < 4) return;",
  "const isNew = 4 === state.dataFormat;",
  "switch (store.valueLayout) {",
  "if (converter.format === 4) return;",
  "if (!store.valueLog) return;",
  "store.valueLog?.freedBytes",
  'const { valueLayout: layout } = store; return layout === "inline";',
])("%s counts as a test of the format", (code) => {
  expect(code).toMatch(formatTest);
});

test("only one file asks for a data format", () => {
  expect(filesWith(formatTest)).toEqual([`${mvcc}data-format.ts`]);
});

test("only the reader of revisions asks whether a revision is large", () => {
  const asking = filesWith(/\bisLarge\b/);
  expect(asking).toContain(`${mvcc}reader/stored-revision.ts`);
  expect(asking.filter((path) => !path.startsWith(`${mvcc}reader/`))).toEqual([]);
});
