// Proves that objects as the API server decodes them are maps to an expression, and whole numbers in them are ints.
import { emptyObject } from "@keelson/api";
import { expect, test } from "vitest";
import { celValueOf } from "./values.ts";

test("what was read from a request is made of maps and ints, however deep", () => {
  const spec = emptyObject();
  spec["replicas"] = 3;
  const object = emptyObject();
  object["spec"] = spec;
  expect(celValueOf(object)).toEqual(new Map([["spec", new Map([["replicas", 3n]])]]));
});
