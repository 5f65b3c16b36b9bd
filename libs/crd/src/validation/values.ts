// Validates an object against its schema, with upstream's messages. Unchanged values are skipped on update
// (ratcheting), so a stricter schema never blocks unrelated changes.
import { isJsonObject, jsonEqual, type JsonObject, Problems } from "@keelson/api";
import { isMap, itemsOf, propertyOf, type Schema, typeFields, valuesOf } from "../schema/schema.ts";
import { keyOfItem, oldField, oldItems } from "./correlate.ts";
import { hasFormat } from "./formats.ts";
import { matchesPattern } from "./patterns.ts";

/** Adds to `problems` what is wrong with `value`; `old` is what was stored in its place. */
export function validateValue(value: unknown, old: unknown, schema: Schema, problems: Problems): void {
  if (old !== undefined && jsonEqual(value, old)) return;
  const wanted = typesOf(schema);
  const given = typeOf(value);
  if (value === null) {
    if (wanted.length > 0 && schema.nullable !== true) mismatch(wanted, given, problems);
    return;
  }
  if (wanted.length > 0 && !wanted.includes(given) && !(given === "integer" && wanted.includes("number"))) {
    mismatch(wanted, given, problems);
    return;
  }
  validateCombinations(value, schema, problems);
  if (schema.enum !== undefined && !schema.enum.some((allowed) => jsonEqual(allowed, value)))
    problems.notSupported(
      value,
      schema.enum.map((allowed) => (typeof allowed === "string" ? allowed : JSON.stringify(allowed))),
    );
  if (typeof value === "string") validateText(value, schema, problems);
  else if (typeof value === "number") validateNumber(value, schema, problems);
  else if (Array.isArray(value)) validateList(value, old, schema, problems);
  else if (isJsonObject(value)) validateObject(value, old, schema, problems);
}

function typesOf(schema: Schema): readonly string[] {
  if (schema["x-kubernetes-int-or-string"] === true) return ["integer", "string"];
  return schema.type === undefined || schema.type === "" ? [] : [schema.type];
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  return typeof value === "number" ? (Number.isInteger(value) ? "integer" : "number") : typeof value;
}

function said(problems: Problems, text: string): string {
  return `${problems.path} in body ${text}`;
}

function mismatch(wanted: readonly string[], given: string, problems: Problems): void {
  problems.typeInvalid(given, said(problems, `must be of type ${wanted.join(",")}: ${JSON.stringify(given)}`));
}

function validateText(value: string, schema: Schema, problems: Problems): void {
  const { minLength, maxLength, pattern, format } = schema;
  // Count code points, not UTF-16 units.
  const length = maxLength === undefined && minLength === undefined ? 0 : Array.from(value).length;
  if (maxLength !== undefined && length > maxLength) problems.tooLong(maxLength);
  if (minLength !== undefined && length < minLength)
    problems.invalid(value, said(problems, `should be at least ${minLength} chars long`));
  if (pattern !== undefined && pattern !== "" && !matchesPattern(value, schema))
    problems.invalid(value, said(problems, `should match '${pattern}'`));
  if (format !== undefined && !hasFormat(value, format))
    problems.typeInvalid(value, said(problems, `must be of type ${format}: ${JSON.stringify(value)}`));
}

function validateNumber(value: number, schema: Schema, problems: Problems): void {
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf, format } = schema;
  const isTooLarge = maximum !== undefined && (exclusiveMaximum === true ? value >= maximum : value > maximum);
  const isTooSmall = minimum !== undefined && (exclusiveMinimum === true ? value <= minimum : value < minimum);
  const orEqual = (isExclusive: boolean | undefined): string => (isExclusive === true ? "" : " or equal to");
  if (isTooLarge) problems.invalid(value, said(problems, `should be less than${orEqual(exclusiveMaximum)} ${maximum}`));
  if (isTooSmall)
    problems.invalid(value, said(problems, `should be greater than${orEqual(exclusiveMinimum)} ${minimum}`));
  if (multipleOf !== undefined && multipleOf > 0 && !isMultiple(value, multipleOf))
    problems.invalid(value, said(problems, `should be a multiple of ${multipleOf}`));
  if (format === "int32" && (value < -2147483648 || value > 2147483647))
    problems.invalid(value, said(problems, "must be of type int32"));
}

/** Tolerates floating-point error: 0.3 is a multiple of 0.1. */
function isMultiple(value: number, of: number): boolean {
  const times = value / of;
  return Math.abs(times - Math.round(times)) <= Number.EPSILON * Math.max(1, Math.abs(times)) * 4;
}

function validateList(value: readonly unknown[], old: unknown, schema: Schema, problems: Problems): void {
  const { minItems, maxItems } = schema;
  if (maxItems !== undefined && value.length > maxItems) problems.tooMany(value.length, maxItems);
  if (minItems !== undefined && value.length < minItems)
    problems.invalid(value.length, said(problems, `should have at least ${minItems} items`));
  validateUniqueness(value, schema, problems);
  const items = itemsOf(schema);
  if (items === undefined) return;
  const before = oldItems(old, schema);
  for (const [index, item] of value.entries()) validateValue(item, before(item), items, problems.index(index));
}

/** Items of set and map lists must be unique. */
function validateUniqueness(value: readonly unknown[], schema: Schema, problems: Problems): void {
  const listType = schema["x-kubernetes-list-type"];
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  if (listType !== "set" && listType !== "map") return;
  const seen = new Set<string>();
  for (const [index, item] of value.entries()) {
    const id = listType === "set" ? JSON.stringify(item) : keyOfItem(item, keys);
    if (seen.has(id))
      problems
        .index(index)
        .duplicate(listType === "set" ? item : Object.fromEntries(keys.map((key) => [key, oldField(item, key)])));
    seen.add(id);
  }
}

function validateObject(value: JsonObject, old: unknown, schema: Schema, problems: Problems): void {
  const names = Object.keys(value);
  const { minProperties, maxProperties, required = [] } = schema;
  if (maxProperties !== undefined && names.length > maxProperties)
    problems.invalid(names.length, said(problems, `should have at most ${maxProperties} properties`));
  if (minProperties !== undefined && names.length < minProperties)
    problems.invalid(names.length, said(problems, `should have at least ${minProperties} properties`));
  for (const name of required) if (!Object.hasOwn(value, name)) problems.at(name).required();
  const isResource = schema["x-kubernetes-embedded-resource"] === true;
  if (isResource) validateTypeFields(value, problems);
  for (const name of names) {
    const own = propertyOf(schema, name) ?? (isMap(schema) ? valuesOf(schema) : undefined);
    if (own !== undefined && !(isResource && typeFields.has(name)))
      validateValue(value[name], oldField(old, name), own, problems.at(name));
  }
}

/** An embedded resource must have apiVersion and kind. */
function validateTypeFields(value: JsonObject, problems: Problems): void {
  for (const name of ["apiVersion", "kind"])
    if ((value[name] ?? "") === "") problems.at(name).required("must not be empty");
}

/** Validates allOf, anyOf, oneOf and not. Upstream puts the path in the message rather than in the field. */
function validateCombinations(value: unknown, schema: Schema, problems: Problems): void {
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  if (allOf.length + anyOf.length + oneOf.length === 0 && not === undefined) return;
  const attempt = (one: Schema): Problems => {
    const inner = new Problems(problems.path);
    validateValue(value, undefined, one, inner);
    return inner;
  };
  const place = JSON.stringify(problems.path);
  const refuse = (text: string): void => problems.elsewhere("<nil>").invalid("", `${place} ${text}`);
  const failures = allOf.map(attempt).filter(({ found }) => found.length > 0);
  if (failures.length > 0) {
    refuse("must validate all the schemas (allOf)");
    for (const { found } of failures) problems.add(found);
  }
  if (anyOf.length > 0) {
    const tried = anyOf.map(attempt);
    if (tried.every(({ found }) => found.length > 0)) {
      refuse("must validate at least one schema (anyOf)");
      problems.add(fewest(tried));
    }
  }
  if (oneOf.length > 0) {
    const tried = oneOf.map(attempt);
    const valid = tried.filter(({ found }) => found.length === 0).length;
    if (valid !== 1) {
      const found = valid === 0 ? "Found none valid" : `Found ${valid} valid alternatives`;
      refuse(`must validate one and only one schema (oneOf). ${found}`);
      if (valid === 0) problems.add(fewest(tried));
    }
  }
  if (not !== undefined && attempt(not).found.length === 0) refuse("must not validate the schema (not)");
}

function fewest(tried: readonly Problems[]): Problems["found"] {
  return tried.reduce((best, { found }) => (found.length < best.length ? found : best), tried[0]?.found ?? []);
}
