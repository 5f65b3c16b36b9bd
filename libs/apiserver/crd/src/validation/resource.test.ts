// Proves that custom resources are checked against their schema and its expressions, with upstream's fields and texts.
import { type KubeObject, Problems } from "@keelson/api";
import { describe, expect, it } from "vitest";
import type { Schema } from "../schema/schema.ts";
import { resourceStrategy } from "./resource.ts";

/** `field: message` of everything that is wrong with an object with this spec. */
function problemsOf(spec: unknown, schema: Schema, oldSpec?: unknown): string[] {
  const strategy = resourceStrategy({ type: "object", properties: { spec: schema } });
  const object = (inner: unknown): KubeObject => ({ metadata: { name: "a" }, spec: inner }) as KubeObject;
  const problems = new Problems();
  if (oldSpec === undefined) strategy.validateCreate?.(object(spec), problems);
  else strategy.validateUpdate?.(object(spec), object(oldSpec), problems);
  return problems.found.map(({ field, message }) => `${field}: ${message}`);
}

const text: Schema = { type: "string" };
const fields = (properties: Record<string, Schema>, more: Schema = {}): Schema => ({
  type: "object",
  properties,
  ...more,
});
const unchecked =
  "<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";

describe("a schema", () => {
  it.each<[string, Schema, unknown, string[]]>([
    [
      "type",
      { type: "integer" },
      "x",
      ['spec: Invalid value: "string": spec in body must be of type integer: "string"'],
    ],
    ["null", text, null, ['spec: Invalid value: "null": spec in body must be of type string: "null"']],
    ["nullable", { ...text, nullable: true }, null, []],
    ["int or string", { "x-kubernetes-int-or-string": true }, "50%", []],
    ["pattern", { ...text, pattern: "^a+$" }, "b", [`spec: Invalid value: "b": spec in body should match '^a+$'`]],
    [
      "maximum",
      { type: "integer", maximum: 10 },
      15,
      ["spec: Invalid value: 15: spec in body should be less than or equal to 10"],
    ],
    ["tenths", { type: "number", multipleOf: 0.1 }, 0.3, []],
    ["length in characters", { ...text, maxLength: 1 }, "😀", []],
    ["enum", { ...text, enum: ["a", "b"] }, "c", ['spec: Unsupported value: "c": supported values: "a", "b"']],
    ["required", fields({ a: text }, { required: ["a"] }), {}, ["spec.a: Required value"]],
    [
      "format",
      { ...text, format: "ipv4" },
      "1.2.3",
      ['spec: Invalid value: "1.2.3": spec in body must be of type ipv4: "1.2.3"'],
    ],
    [
      "items",
      { type: "array", items: { type: "integer", minimum: 1 } },
      [1, 0],
      ["spec[1]: Invalid value: 0: spec[1] in body should be greater than or equal to 1"],
    ],
    [
      "set",
      { type: "array", items: text, "x-kubernetes-list-type": "set" },
      ["a", "a"],
      ['spec[1]: Duplicate value: "a"'],
    ],
    [
      "map",
      {
        type: "array",
        items: fields({ n: text }),
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["n"],
      },
      [{ n: "a" }, { n: "b" }, { n: "a" }],
      ['spec[2]: Duplicate value: {"n":"a"}'],
    ],
    [
      "one of",
      fields({ a: text, b: text }, { oneOf: [{ required: ["a"] }, { required: ["b"] }] }),
      { a: "", b: "" },
      ['<nil>: Invalid value: "": "spec" must validate one and only one schema (oneOf). Found 2 valid alternatives'],
    ],
  ])("checks %s", (_what, schema, spec, expected) => {
    expect(problemsOf(spec, schema)).toEqual(expected);
  });

  it("that became stricter lets through what was stored before", () => {
    const schema = fields({ old: { ...text, maxLength: 1 }, size: { type: "integer" } });
    expect(problemsOf({ old: "long", size: 2 }, schema, { old: "long", size: 1 })).toEqual([]);
    expect(problemsOf({ old: "longer" }, schema, { old: "long" })[0]).toBe(
      "spec.old: Too long: may not be more than 1 bytes",
    );
  });
});

describe("a rule", () => {
  const sizes = (rule: object): Schema =>
    fields({ size: { type: "integer" }, max: { type: "integer" } }, { "x-kubernetes-validations": [rule as never] });

  it("refuses with its message, or one that it makes", () => {
    const rule = "self.size <= self.max";
    expect(problemsOf({ size: 2, max: 1 }, sizes({ rule }))).toEqual([`spec: Invalid value: failed rule: ${rule}`]);
    expect(problemsOf({ size: 2, max: 1 }, sizes({ rule, message: "too large" }))).toEqual([
      "spec: Invalid value: too large",
    ]);
    const messageExpression = "'at most ' + string(self.max)";
    expect(
      problemsOf(
        { size: 2, max: 1 },
        sizes({ rule, messageExpression, reason: "FieldValueForbidden", fieldPath: ".size" }),
      ),
    ).toEqual(["spec.size: Forbidden: at most 1"]);
    expect(problemsOf({ size: 1, max: 1 }, sizes({ rule }))).toEqual([]);
  });

  it("is not evaluated on an object that does not fit the schema", () => {
    expect(problemsOf({ size: "2" }, sizes({ rule: "self.size > 0" })).slice(1)).toEqual([unchecked]);
  });

  it("that an unchanged value fails, or cannot be evaluated on, is a warning", () => {
    const strategy = resourceStrategy(
      fields({ a: sizes({ rule: "self.size > 1" }), b: sizes({ rule: "self.max > 1" }) }),
    );
    const old = { metadata: {}, a: { size: 1 }, b: {} };
    const problems = new Problems();
    strategy.validateUpdate?.({ ...old, c: 1 }, old, problems);
    expect(problems.found).toEqual([]);
    expect(strategy.warnings?.({ ...old, c: 1 }, old)).toEqual([
      "a: Invalid value: failed rule: self.size > 1",
      'b: Invalid value: "object": no such key: max evaluating rule: self.max > 1',
    ]);
  });

  it("sees every int64 exactly", () => {
    const schema = sizes({ rule: "self.size == self.max - 1" });
    expect(problemsOf({ size: 1700000000123456788n, max: 1700000000123456789n }, schema)).toEqual([]);
    expect(problemsOf({ size: 1700000000123456789n, max: 1700000000123456789n }, schema)).toHaveLength(1);
  });

  it("about change runs on update only, unless it copes with no old value", () => {
    const rule = "self.size >= oldSelf.size";
    expect(problemsOf({ size: 1 }, sizes({ rule }))).toEqual([]);
    expect(problemsOf({ size: 1 }, sizes({ rule }), { size: 2 })).toEqual([
      `spec: Invalid value: failed rule: ${rule}`,
    ]);
    const optional = { rule: "oldSelf.hasValue() || self.size == 1", optionalOldSelf: true, message: "begins with 1" };
    expect(problemsOf({ size: 2 }, sizes(optional))).toEqual(["spec: Invalid value: begins with 1"]);
    expect(problemsOf({ size: 3 }, sizes(optional), { size: 1 })).toEqual([]);
  });

  it("that costs too much ends all rules", () => {
    const rule = "self.all(a, self.all(b, self.all(c, a + b + c >= 0)))";
    const schema: Schema = { type: "array", items: { type: "integer" }, "x-kubernetes-validations": [{ rule }] };
    expect(
      problemsOf(
        Array.from({ length: 300 }, () => 1),
        schema,
      ),
    ).toEqual([
      expect.stringContaining(
        "operation cancelled: actual cost limit exceeded': no further validation rules will be run",
      ),
    ]);
  });
});
