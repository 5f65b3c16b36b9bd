// Proves on random text that the parsers of formats and paths never throw, and that a quoted field name is read back.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { resolveFieldPath } from "../schema/field-path.ts";
import { parseJsonPath, valuesAt } from "../schema/json-path.ts";
import { hasFormat } from "./formats.ts";

const settings = { seed: 29, numRuns: 300 };
const formats = "byte cidr creditcard date date-time duration email hostname ipv4 isbn mac rgbcolor uri".split(" ");
const pieces = [...Array.from("019aThdZ.:-/@%[]()'\"\\<= "), "2020-02-29", "[?(@", "rgb("];
const texts = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.array(fc.constantFrom(...pieces), { maxLength: 30 }).map((parts) => parts.join("")),
);
const map = { type: "object", additionalProperties: { type: "string" } };

it("no text makes a format or a path throw", async () => {
  await fc.assert(
    fc.property(texts, (text) => {
      expect(() => {
        for (const format of formats) hasFormat(text, format);
        resolveFieldPath(text, map);
        valuesAt({ a: [{ a: 1 }, null] }, parseJsonPath(`.a${text}`) ?? []);
      }).not.toThrow();
    }),
    settings,
  );
});

it("any key can be named in brackets", async () => {
  await fc.assert(
    fc.property(texts, (key) => {
      const path = `['${key.replaceAll(/['\\]/g, "\\$&")}']`;
      expect(resolveFieldPath(path, map)).toMatchObject({ ok: true, path: `[${key}]` });
    }),
    settings,
  );
});
