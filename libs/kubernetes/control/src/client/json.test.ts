// Proves that an object which a controller copies keeps its large integers.
import { expect, test } from "vitest";
import { formatApiJson, parseApiJson } from "./json.ts";

test("an int64 beyond 2^53 is a number to compute with, and is written back exactly", () => {
  const text = '{"seconds":9223372036854775807,"list":[-1700000000123456789,1.5],"text":":1700000000123456789"}';
  const parsed = parseApiJson(text) as { readonly seconds: number };
  expect(parsed.seconds).toBe(2 ** 63);
  expect(formatApiJson(structuredClone(parsed))).toBe(text);
});
