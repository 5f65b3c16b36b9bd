// Validates a value against the OpenAPI keywords of its schema, with upstream's messages. Unchanged values are skipped
// on update (ratcheting), so a stricter schema never blocks unrelated changes.
import { isJsonObject, jsonEqual, type JsonObject, Problems } from "@keelson/api";
import { itemsOf, propertyOf, type Schema, valuesOf } from "../schema/schema.ts";
import { oldField, oldItems } from "./correlate.ts";
import { formatOf, hasFormat } from "./formats.ts";
import { validateNumber } from "./numbers.ts";
import { matchesPattern } from "./patterns.ts";

/** `old` is what was stored in the value's place. Messages name paths from `value` on, and fields from the object's root. */
export function validateValue(value: unknown, old: unknown, schema: Schema, problems: Problems): void {
  const own = new Problems();
  visit(value, old, schema, own);
  const unique = new Map(own.found.map((problem) => [`${problem.field}: ${problem.message}`, problem]));
  problems.add(
    Array.from(unique.values(), ({ field, ...rest }) => ({
      ...rest,
      field: (field === "" ? problems : problems.at(field)).path,
    })),
  );
}

/** Returns the number of values visited, by which the closest of several failing alternatives is chosen. */
function visit(value: unknown, old: unknown, schema: Schema, problems: Problems): number {
  if (old !== undefined && jsonEqual(value, old)) return 1;
  validateType(value, schema, problems);
  const { enum: allowed = [] } = schema;
  if (allowed.length > 0 && (value === null || !allowed.some((one) => jsonEqual(one, value))))
    rejectUnlisted(value, allowed, problems);
  if (value === null) return 1;
  validateJunctors(value, schema, problems);
  if (typeof value === "string") validateString(value, schema, problems);
  else if (typeof value === "number" || typeof value === "bigint") validateNumber(value, schema, problems);
  else if (Array.isArray(value)) return 1 + validateList(value, old, schema, problems);
  else if (isJsonObject(value)) return 1 + validateObject(value, old, schema, problems);
  return 1;
}

function rejectUnlisted(value: unknown, allowed: readonly unknown[], problems: Problems): void {
  const listed = allowed.map((one) => JSON.stringify(typeof one === "string" ? one : JSON.stringify(one)));
  const message = `Unsupported value: ${JSON.stringify(value)}: supported values: ${listed.join(", ")}`;
  problems.add([{ type: "FieldValueNotSupported", field: problems.path, message }]);
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  if (typeof value === "number") return Number.isSafeInteger(value) ? "integer" : "number";
  return typeof value === "bigint" ? "integer" : typeof value;
}

function validateType(value: unknown, schema: Schema, problems: Problems): void {
  const wanted = schema["x-kubernetes-int-or-string"] === true ? "integer,string" : (schema.type ?? "");
  const given = typeOf(value);
  if (wanted === "" || wanted === given || (value === null && schema.nullable === true)) return;
  if (wanted.split(",").includes(given) || (given === "integer" && wanted === "number")) return;
  // Where there is a format, upstream compares formats instead of types.
  const format = value === null || given === "string" || given === "array" ? "" : formatOf(schema);
  const found = format === "" ? given : given === "integer" ? "int64" : given === "number" ? "float64" : "";
  problems.typeInvalid(found, `${problems.path} in body must be of type ${format || wanted}: "${found}"`);
}

/** Of the length and the pattern, only the first failure is reported. */
function validateString(value: string, schema: Schema, problems: Problems): void {
  const { minLength, maxLength, pattern = "", format = "" } = schema;
  // Count code points, not UTF-16 units.
  const length =
    value.length -
    (maxLength === undefined && minLength === undefined ? 0 : (value.match(/[\ud800-\udbff]/g)?.length ?? 0));
  if (maxLength !== undefined && length > maxLength) problems.tooLong(maxLength);
  else if (minLength !== undefined && length < minLength)
    problems.invalid(value, `${problems.path} in body should be at least ${minLength} chars long`);
  else if (pattern !== "" && !matchesPattern(value, schema))
    problems.invalid(value, `${problems.path} in body should match '${pattern}'`);
  if (format !== "" && !hasFormat(value, formatOf(schema)))
    problems.typeInvalid(value, `${problems.path} in body must be of type ${format}: ${JSON.stringify(value)}`);
}

function validateList(value: readonly unknown[], old: unknown, schema: Schema, problems: Problems): number {
  const { minItems, maxItems } = schema;
  const items = itemsOf(schema);
  let visited = 0;
  if (items !== undefined) {
    const before = oldItems(old, schema);
    for (const [index, item] of value.entries()) visited += visit(item, before(item), items, problems.index(index));
  }
  if (minItems !== undefined && value.length < minItems)
    problems.invalid(value.length, `${problems.path} in body should have at least ${minItems} items`);
  if (maxItems !== undefined && value.length > maxItems) problems.tooMany(value.length, maxItems);
  return visited;
}

function validateObject(value: JsonObject, old: unknown, schema: Schema, problems: Problems): number {
  const names = Object.keys(value).filter((name) => value[name] !== undefined);
  const { minProperties, maxProperties, required = [] } = schema;
  if (minProperties !== undefined && names.length < minProperties)
    problems.invalid(names.length, `${problems.path} in body should have at least ${minProperties} properties`);
  if (maxProperties !== undefined && names.length > maxProperties) problems.tooMany(names.length, maxProperties);
  let visited = 0;
  for (const name of names) {
    const own = propertyOf(schema, name) ?? valuesOf(schema);
    if (own !== undefined) visited += visit(value[name], oldField(old, name), own, problems.at(name));
    else if (schema.additionalProperties === false)
      problems.invalid(name, `${problems.path}.${name} in body is a forbidden property`);
  }
  for (const name of required) if (oldField(value, name) === undefined) problems.at(name).required();
  return visited;
}

/** Validates allOf, anyOf, oneOf and not. Upstream puts the path in the message rather than in the field. */
function validateJunctors(value: unknown, schema: Schema, problems: Problems): void {
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  if (allOf.length + anyOf.length + oneOf.length === 0 && not === undefined) return;
  const attempt = (alternative: Schema): Attempt => {
    const own = new Problems(problems.path);
    return { visited: visit(value, undefined, alternative, own), found: own.found };
  };
  const reject = (text: string, causes: readonly Attempt[]): void => {
    problems.elsewhere("").invalid("", `${JSON.stringify(problems.path)} ${text}`);
    for (const { found } of causes) problems.add(found);
  };
  const [all = [], any = [], one = []] = [allOf, anyOf, oneOf].map((schemas) => schemas.map(attempt));
  if (any.length > 0 && countValid(any) === 0) reject("must validate at least one schema (anyOf)", closest(any));
  const valid = countValid(one);
  if (one.length > 0 && valid === 0)
    reject("must validate one and only one schema (oneOf). Found none valid", closest(one));
  if (valid > 1) reject(`must validate one and only one schema (oneOf). Found ${valid} valid alternatives`, []);
  if (countValid(all) < all.length)
    reject(`must validate all the schemas (allOf)${countValid(all) === 0 ? ". None validated" : ""}`, all);
  if (not !== undefined && attempt(not).found.length === 0) reject("must not validate the schema (not)", []);
}

type Attempt = { readonly visited: number; readonly found: Problems["found"] };

function countValid(attempts: readonly Attempt[]): number {
  return attempts.filter(({ found }) => found.length === 0).length;
}

function closest(attempts: readonly Attempt[]): readonly Attempt[] {
  return attempts.toSorted((a, b) => b.visited - a.visited).slice(0, 1);
}
