// Proves that a variable's value is read back literally from any well-formed file, and that no file makes the parser throw.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { envFileValue } from "./env-file.ts";

test.each<[string, object]>([
  ["A='1'\nA='2'", { value: "1" }],
  ["  A='a\n#b' # note\r\n", { value: "a\n#b" }],
  ["A= # empty", { value: "" }],
  ["B='1'\n# A='2'\n", { value: undefined }],
  ["\nA=1", { line: 2 }],
  ["A ='1'", { line: 1 }],
  ["A= '1'", { line: 1 }],
  ["A='1'#x", { line: 1 }],
  ["B='\n'\nA='open", { line: 3 }],
])("%j", (text, result) => {
  expect(envFileValue(text, "A")).toMatchObject(result);
});

test("values are literal", async () => {
  const value = fc.string({ unit: fc.constantFrom(...'aé=#$\\" \t\r\n'.split("")) });
  const entries = fc.uniqueArray(fc.tuple(fc.stringMatching(/^[A-Z_]{1,4}$/), value), { selector: ([name]) => name });
  const property = fc.property(entries, fc.constantFrom("\n", " # '\n\n\t", "\r\n"), (pairs, between) => {
    const file = pairs.map(([name, text]) => `${name}='${text}'`).join(between);
    for (const [name, text] of pairs) expect(envFileValue(file, name)).toEqual({ ok: true, value: text });
  });
  await fc.assert(property, { seed: 28 });
});

test("any text gives a value or a line that exists", async () => {
  const property = fc.property(fc.string({ unit: fc.constantFrom(..."AB='# \t\r\n".split("")) }), (file) => {
    const result = envFileValue(file, "A");
    expect(result.ok ? file.includes(result.value ?? "") : result.line <= file.split("\n").length).toBe(true);
  });
  await fc.assert(property, { seed: 28, numRuns: 500 });
});
