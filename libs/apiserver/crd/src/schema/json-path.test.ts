// Proves which values the JSON paths of printer columns select.
import { expect, it } from "vitest";
import { parseJsonPath, valuesAt } from "./json-path.ts";

const object = { items: [{ type: "A", size: 1 }, { type: "B", size: 2 }, { size: 3 }], "a.b": { type: "C" } };

it.each<[string, unknown[] | undefined]>([
  [".items[0].type", ["A"]],
  [".items[-1].size", [3]],
  [".items[1:].size", [2, 3]],
  [".items[-1:].size", [3]],
  [".items[*].type", ["A", "B"]],
  [String.raw`.a\.b.type`, ["C"]],
  ["..type", ["A", "B", "C"]],
  ['.items[?(@.type == "B")].size', [2]],
  [".items[?(@.type!='B')].size", [1]],
  [".items[?(@.size>=2)].size", [2, 3]],
  [".items[?(@.size<2)].size", [1]],
  [".items[?(@.type)].size", [1, 2]],
  [".items[", undefined],
])("%s", (text, expected) => {
  const path = parseJsonPath(text);
  expect(path && valuesAt(object, path)).toEqual(expected);
});
