// Checks the manual's outline: the index has every page, and the pages at former names only point to the new ones.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { type Document, readDocuments, repository } from "./documents.ts";

const documents = readDocuments();
const index = "docs/README.md";

/** Pages belong in the sections' folders. Links from outside the repository still lead to these names. */
function isFormerName(path: string): boolean {
  if (path === index || path === "docs/compatibility.md") return false;
  return dirname(path) === "docs" || path === "services/store/OPERATIONS.md";
}

function targetsOf({ path, links }: Document): readonly string[] {
  return links.map((link) => join(dirname(path), link));
}

test("a page at a former name is one line with a link", () => {
  const former = documents.filter(({ path }) => isFormerName(path)).map(({ path }) => path);
  const isPointer = (path: string): boolean =>
    /^Moved to [^\n]*\]\([^\n]*\n$/.test(readFileSync(join(repository, path), "utf8"));
  expect(former.length).toBeGreaterThanOrEqual(39);
  expect(former.filter((path) => !isPointer(path))).toEqual([]);
});

test("no document links to a former name, or names one", () => {
  const named = documents.flatMap((document) =>
    [...targetsOf(document), ...document.spans.filter((code) => code.endsWith(".md"))]
      .filter(isFormerName)
      .map((target) => `${document.path}: ${target}`),
  );
  expect(named).toEqual([]);
});

test("the index links to every page", () => {
  const listed = documents.filter(({ path }) => path === index).flatMap(targetsOf);
  const pages = documents
    .map(({ path }) => path)
    .filter((path) => path.startsWith("docs/") && path !== index && !isFormerName(path));
  expect(pages.length).toBeGreaterThan(30);
  expect(pages.filter((path) => !listed.includes(path))).toEqual([]);
});
