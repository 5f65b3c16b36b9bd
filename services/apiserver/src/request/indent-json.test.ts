// Proves that JSON is indented as JSON.stringify does it, wherever the pieces are cut.
import { text, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { JsonIndenter } from "./indent-json.ts";

const value = { a: [1, {}, [], { "b:,": 'ü\\"{[' }, ["\\"]], "": null, c: { d: { e: true } } };

test("every cut gives the same text", () => {
  const bytes = utf8(JSON.stringify(value));
  for (let cut = 0; cut <= bytes.length; cut++) {
    const indenter = new JsonIndenter();
    const pieces = [bytes.subarray(0, cut), bytes.subarray(cut)].flatMap((piece) => [...indenter.push(piece)]);
    expect(text(Uint8Array.from(pieces))).toBe(JSON.stringify(value, undefined, 2));
  }
});

test("a large integer stays exact", () => {
  expect(text(new JsonIndenter().push(utf8("[9007199254740993]")))).toBe("[\n  9007199254740993\n]");
});
