// Tests on random schemas and objects, including prototype property names, that pruning and defaulting are idempotent,
// leave nothing undeclared, and never crash on any object or path.
import { type JsonObject, jsonEqual, Problems } from "@keelson/api";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { validateValue } from "../validation/values.ts";
import { applyDefaults, withoutNulls } from "./defaults.ts";
import { parseJsonPath, valuesAt } from "./json-path.ts";
import { prune } from "./prune.ts";
import type { Schema } from "./schema.ts";

const names = fc.constantFrom("a", "b", "__proto__", "constructor", "metadata");
const { schema } = fc.letrec<{ schema: Schema }>((tie) => ({
  schema: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<Schema>(
      { type: "string", default: "x" },
      { type: "integer", minimum: 2, default: 3 },
      { type: "string", nullable: true, maxLength: 1 },
      { "x-kubernetes-int-or-string": true },
      { type: "object", "x-kubernetes-preserve-unknown-fields": true },
      { type: "object", properties: { a: { type: "boolean", default: true } }, default: {} },
    ),
    fc
      .array(fc.tuple(names, tie("schema")), { maxLength: 4 })
      .map((fields): Schema => ({ type: "object", properties: Object.fromEntries(fields) })),
    tie("schema").map((items): Schema => ({ type: "array", items: items as Schema, "x-kubernetes-list-type": "set" })),
    tie("schema").map((values): Schema => ({ type: "object", additionalProperties: values as Schema })),
  ),
}));
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<unknown>(null, true, 0, 5, 1.5, "", "long", {}, []),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.array(fc.tuple(names, tie("value")), { maxLength: 4 }).map((fields) => Object.fromEntries(fields) as JsonObject),
  ),
}));
const runs = { seed: 14, numRuns: 400 };

it("an object conforms once and for all", async () => {
  let pruned = 0;
  await fc.assert(
    fc.property(schema, value, (of, given) => {
      const conform = (input: unknown): unknown => applyDefaults(withoutNulls(prune(input, of, false).value, of), of);
      const once = conform(given);
      if (prune(given, of, false).unknown.length > 0) pruned++;
      expect(prune(once, of, false).unknown).toEqual([]);
      expect(jsonEqual(conform(once), once)).toBe(true);
      validateValue(once, given, of, new Problems());
    }),
    runs,
  );
  expect(pruned).toBeGreaterThan(20);
});

it("any text is a path or none", async () => {
  const part = fc.constantFrom(".a", ".b", "[0]", "[*]", "['a']", '[?(@.a=="x")]', "\\", "[", ".", "..", " ", "{", "}");
  let paths = 0;
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 5 }), value, (parts, given) => {
      const path = parseJsonPath(parts.join(""));
      if (path === undefined) return;
      paths++;
      valuesAt(given, path);
    }),
    runs,
  );
  expect(paths).toBeGreaterThan(20);
});
