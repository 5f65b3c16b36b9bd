// Proves that text comes back from a header's bytes unchanged, and that repeated headers stay apart.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { fitsHeader, fromHeaderValue, headerTexts, toHeaderValue } from "./http-header.ts";

test("a value is the UTF-8 of its text", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: "binary" }), (text) => {
      expect(toHeaderValue(text)).toBe(Buffer.from(text).toString("latin1"));
      expect(fromHeaderValue(toHeaderValue(text))).toBe(text);
    }),
  );
});

test("a comma separates nothing", () => {
  expect(headerTexts({ headers: { a: "x, y" } }, "a")).toEqual(["x, y"]);
  expect(headerTexts({ headers: { a: "x, y, z" }, repeated: { a: ["x, y", "z"] } }, "a")).toEqual(["x, y", "z"]);
  expect(headerTexts({ headers: {} }, "a")).toEqual([]);
});

test("text that a receiver would change does not fit", () => {
  expect([" a", "a\t", "a\nb", "a\0", "\ud800", "a b", "josé"].filter(fitsHeader)).toEqual(["a b", "josé"]);
});
