// Proves that only the reader of revisions asks whether one is large.
import { expect, test } from "vitest";
import { isTest, readSources } from "./sources.ts";

const reader = "libs/store/mvcc/src/reader/";

test("only the reader of revisions asks whether a revision is large", () => {
  const asking = [...readSources("libs/store/"), ...readSources("services/store/src/")]
    .filter(({ path, text }) => !isTest(path) && !path.includes("/test/") && /\bisLarge\b/.test(text))
    .map(({ path }) => path);
  expect(asking).toContain(`${reader}stored-revision.ts`);
  expect(asking.filter((path) => !path.startsWith(reader))).toEqual([]);
});
