// Proves on random objects that a revert is exact and keeps unrelated changes, and that the YAML and its patches say
// what the objects do.
import { type JsonObject, type JsonValue, parseYaml } from "@keelson/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { fieldChanges } from "./field-changes.ts";
import { patchLines } from "./patch-lines.ts";
import { findFields, formatPath, valueAt } from "./path.ts";
import { revert } from "./revert.ts";
import { yamlLines } from "./yaml-lines.ts";

const runs = { seed: 30, numRuns: 500 };
const awkward = [
  "yes",
  "No",
  "1e3",
  "0x1",
  "~",
  "",
  " a",
  "a: b",
  "a #b",
  "- a",
  "a\nb",
  "a\n",
  "a\n\n",
  "a\n b\n",
  "\u001b[0m",
  "100m",
];
const scalar = fc.oneof(fc.constantFrom<JsonValue>(...awkward, true, null), fc.string(), fc.integer());
const { object } = fc.letrec<{ value: JsonValue; object: JsonObject }>((tie) => ({
  object: fc.dictionary(fc.constantFrom("a", "b", "c.d/e", "on"), tie("value"), { maxKeys: 4, noNullPrototype: true }),
  value: fc.oneof(
    { maxDepth: 3 },
    scalar,
    tie("object"),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.uniqueArray(
      fc.record({ name: fc.constantFrom("x", "y", "z"), value: tie("value") }, { noNullPrototype: true }),
      { selector: ({ name }) => name },
    ),
  ),
}));

test("reverting the last change gives the earlier object", async () => {
  await fc.assert(
    fc.property(object, object, object, (first, second, third) => {
      const edits = [
        { before: first, after: second },
        { before: second, after: third },
      ];
      expect(revert(third, edits)).toEqual({ object: first, conflicts: [] });
    }),
    runs,
  );
});

test("the YAML lines parse as the object, and each names its field", async () => {
  await fc.assert(
    fc.property(object, (value) => {
      const lines = yamlLines({ root: value });
      expect(parseYaml(`${lines.map(({ text }) => text).join("\n")}\n`)).toMatchObject({
        ok: true,
        value: { root: value },
      });
      for (const { path } of lines) expect(valueAt({ root: value }, path)).toBeDefined();
    }),
    runs,
  );
});

test("a patch has marked lines exactly if a field changed", async () => {
  await fc.assert(
    fc.property(object, object, (before, after) => {
      expect(patchLines({ before, after }).some(({ mark }) => mark !== " ")).toBe(
        fieldChanges(before, after).length > 0,
      );
    }),
    runs,
  );
});

const pod = (...env: readonly string[]): JsonObject => ({
  containers: [{ name: "web", env: env.map((entry) => ({ name: entry.split("=")[0], value: entry.split("=")[1] })) }],
});

test.each([
  ["a later change of another item stays", ["a=1", "b=1"], ["a=2", "b=1"], ["a=2", "b=3"], ["a=1", "b=3"], []],
  [
    "a removed item returns to its place",
    ["a=1", "b=1", "c=1"],
    ["a=1", "c=1"],
    ["a=1", "c=1", "d=1"],
    ["a=1", "b=1", "c=1", "d=1"],
    [],
  ],
  ["an added item goes", ["a=1"], ["a=1", "b=1"], ["c=1", "a=1", "b=1"], ["c=1", "a=1"], []],
  ["a later order stays", ["a=1", "b=1"], ["a=2", "b=1"], ["b=1", "a=2"], ["b=1", "a=1"], []],
  ["the same field is a conflict", ["a=1"], ["a=2"], ["a=3"], ["a=1"], ["containers[web].env[a].value"]],
  ["so is a changed item that was added", [], ["a=1"], ["a=2"], [], ["containers[web].env[a]"]],
  [
    "and a changed item that is gone",
    ["a=1", "b=1"],
    ["a=2", "b=1"],
    ["b=1"],
    ["a=1", "b=1"],
    ["containers[web].env[a]"],
  ],
])("%s", (...[, before, after, current, expected, conflicts]) => {
  expect(revert(pod(...current), [{ before: pod(...before), after: pod(...after) }])).toEqual({
    object: pod(...expected),
    conflicts,
  });
});

test("a reordered list is no change, and a patch shows the keys on the way to a change", () => {
  expect(fieldChanges(pod("a=1", "b=1"), pod("b=1", "a=1"))).toEqual([]);
  const lines = patchLines({ before: pod("a=x", "b=x"), after: pod("b=z", "a=x") });
  expect(lines.map(({ mark, text }) => mark + text)).toEqual([
    " containers:",
    " - name: web",
    "   env:",
    "   - name: b",
    "-    value: x",
    "+    value: z",
  ]);
});

test.each(["value", "env[a].value", "containers[0].env[0].value", ".containers.0.env.0.value"])(
  "%s names a field",
  (field) => {
    expect(findFields(pod("a=1"), field).map(formatPath)).toEqual(["containers[web].env[a].value"]);
  },
);
