// The accessors read what is there, and read anything else as empty.
import { expect, test } from "vitest";
import { childAt, fieldAt, listAt, numberAt, objectAt, objectsAt, stringAt, stringsAt, textAt } from "./fields.ts";

const object = { spec: { name: "web", port: 80, big: 2n ** 60n, none: null, mixed: ["a", 1, { b: 2 }, null, []] } };

test("only textAt reads a number as text", () => {
  const names = ["name", "port", "none", "mixed"];
  expect(names.map((name) => stringAt(object, "spec", name))).toEqual(["web", "", "", ""]);
  expect(names.map((name) => textAt(object, "spec", name))).toEqual(["web", "80", "", ""]);
  expect(names.map((name) => numberAt(object, "spec", name))).toEqual([undefined, 80, undefined, undefined]);
  expect(numberAt(object, "spec", "big")).toBe(2 ** 60);
});

test("a list keeps the items of the wanted type", () => {
  expect(stringsAt(object, "spec", "mixed")).toEqual(["a"]);
  expect(objectsAt(object, "spec", "mixed")).toEqual([{ b: 2 }]);
  expect(listAt(object, "spec", "name")).toEqual([]);
});

test("a path leads only through an object's own fields", () => {
  for (const path of [["constructor"], ["__proto__"], ["spec", "name", "length"], ["spec", "mixed", "2"], ["a", "b"]]) {
    expect(fieldAt(object, ...path)).toBeUndefined();
    expect(childAt(object, ...path)).toBeUndefined();
    expect(objectAt(object, ...path)).toEqual({});
  }
});
