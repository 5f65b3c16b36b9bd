// Checks the manual's outline: each page is in a section's folder, and the index links to it.
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { readDocuments } from "./documents.ts";

const documents = readDocuments();
const index = "docs/README.md";
const pages = documents.map(({ path }) => path).filter((path) => path.startsWith("docs/") && path !== index);

test("only the compatibility promise lies beside the index", () => {
  expect(pages.filter((path) => dirname(path) === "docs")).toEqual(["docs/compatibility.md"]);
});

test("the index links to every page", () => {
  const links = documents.find(({ path }) => path === index)?.links ?? [];
  const listed = links.map((link) => join(dirname(index), link));
  expect(pages.length).toBeGreaterThan(30);
  expect(pages.filter((path) => !listed.includes(path))).toEqual([]);
});
