// Proves that the MVCC store reaches the earlier data formats through one file, and that the store asks for a member's
// data format, or for a revision's size, only in the places listed here. Other code gets what differs from `Layout`.
import { expect, test } from "vitest";
import { isTest, readSources } from "./sources.ts";

const mvcc = "libs/store/mvcc/src/";
const etcd = "libs/store/etcd/src/";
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
  ].join("|"),
);

/** The files that may ask for a data format, and why. */
const formatTests: Readonly<Record<string, string>> = {
  [`${mvcc}store-parts.ts`]: "chooses the layout",
  [`${mvcc}table-format.ts`]: "encodes the format row",
  [`${mvcc}log/log-layout.ts`]: "asserts that format 4 keeps its index",
  [`${etcd}data-format.ts`]: "numbers the layouts",
  [`${etcd}store-state.ts`]: "converts between formats, and subtracts the value log's freed bytes",
  [`${etcd}state-instance.ts`]: "removes the files that no value log lists",
  [`${etcd}log-maintenance.ts`]: "only format 4 must clear the values that a conversion left in free pages",
  [`${etcd}copy/state-copies.ts`]: "only members with a value log exchange copies",
  [`${etcd}copy/copy-loader.ts`]: "asserts that a copy has a value log",
  [`${service}member/open-state.ts`]: "converts to the format that the flags ask for",
};

/** The files that may ask whether a revision is large, and why. */
const sizeTests: Readonly<Record<string, string>> = {
  [`${mvcc}stored-revision.ts`]: "is the reader of revisions",
  [`${mvcc}plain-runs.ts`]: "a dump's frame begins with its checksum, so one that cannot be held is read twice",
  [`${etcd}apply.ts`]: "watchers share a small revision's decoded events",
  [`${service}member/archive/unsealed-batch.ts`]: "a batch is sorted in memory, and a large revision by its index",
};

function filesWith(pattern: RegExp): readonly string[] {
  return sources
    .filter(({ text }) => pattern.test(text))
    .map(({ path }) => path)
    .toSorted();
}

test("only one file imports the folder legacy", () => {
  const importers = sources.filter(({ imports }) => imports.some((specifier) => specifier.includes("/legacy/")));
  expect(importers.map(({ path }) => path)).toEqual([`${mvcc}store-parts.ts`]);
});

test.each([
  "if (state.dataFormat < 4) return;",
  "const isNew = 4 === state.dataFormat;",
  "switch (store.valueLayout) {",
  "if (!store.valueLog) return;",
  "store.valueLog?.freedBytes",
  'const { valueLayout: layout } = store; return layout === "inline";',
])("%s counts as a test of the format", (code) => {
  expect(code).toMatch(formatTest);
});

test("only the listed files ask for a data format", () => {
  expect(filesWith(formatTest)).toEqual(Object.keys(formatTests).toSorted());
});

test("only the listed files ask whether a revision is large", () => {
  expect(filesWith(/\bisLarge\b/)).toEqual(Object.keys(sizeTests).toSorted());
});
