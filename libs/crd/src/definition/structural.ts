// Validates that a schema is structural: every field has one declared type, and nothing makes pruning or defaulting
// ambiguous. Messages are upstream's.
import type { Problems } from "@keelson/api";
import { applyDefaults } from "../schema/defaults.ts";
import { prune } from "../schema/prune.ts";
import { itemsOf, type Schema, valuesOf } from "../schema/schema.ts";
import { compile } from "../validation/patterns.ts";
import { rulesOf } from "../validation/rules.ts";
import { validateValue } from "../validation/values.ts";

/** How deep schemas may nest; deeper ones are refused. */
const depthMax = 100;

type Place = { readonly isRoot?: boolean; readonly within: "object" | "array"; readonly depth: number };

export function validateStructural(schema: Schema, problems: Problems): void {
  visit(schema, { isRoot: true, within: "object", depth: 0 }, problems);
}

const unsupported = ["$ref", "definitions", "dependencies", "patternProperties", "additionalItems", "id"] as const;

function visit(schema: Schema, place: Place, problems: Problems): void {
  if (place.depth > depthMax) {
    problems.forbidden(`must not nest deeper than ${depthMax} schemas`);
    return;
  }
  for (const name of unsupported)
    if (schema[name] !== undefined) problems.at(name).forbidden(`${name} is not supported`);
  if (schema.uniqueItems === true)
    problems
      .at("uniqueItems")
      .forbidden("uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  validateType(schema, place, problems);
  if (schema.pattern !== undefined && compile(schema.pattern) === undefined)
    problems.at("pattern").invalid(schema.pattern, "must be a valid regular expression, but isn't");
  validateListType(schema, problems);
  validateInner(schema, place, problems);
  validateDefault(schema, problems);
  validateRulesOf(schema, place.isRoot === true, problems);
}

function validateType(schema: Schema, { isRoot, within }: Place, problems: Problems): void {
  const type = schema.type ?? "";
  const isFree =
    schema["x-kubernetes-int-or-string"] === true || schema["x-kubernetes-preserve-unknown-fields"] === true;
  if (schema["x-kubernetes-preserve-unknown-fields"] === false)
    problems.at("x-kubernetes-preserve-unknown-fields").invalid(false, "must be true or undefined");
  if (type === "null") problems.at("type").forbidden("type cannot be set to null, use nullable as an alternative");
  else if (type === "" && isRoot === true) problems.at("type").required("must not be empty at the root");
  else if (type !== "object" && isRoot === true) problems.at("type").invalid(type, "must be object at the root");
  else if (type === "" && !isFree)
    problems
      .at("type")
      .required(`must not be empty for specified ${within} ${within === "array" ? "items" : "fields"}`);
  else if (type !== "" && schema["x-kubernetes-int-or-string"] === true)
    problems.at("type").invalid(type, "must be empty if x-kubernetes-int-or-string is true");
  else if (type !== "") problems.at("type").oneOf(type, ["array", "boolean", "integer", "number", "object", "string"]);
  if (schema["x-kubernetes-embedded-resource"] === true && type !== "object")
    problems.at("type").invalid(type, "must be object if x-kubernetes-embedded-resource is true");
}

function validateListType(schema: Schema, problems: Problems): void {
  const listType = schema["x-kubernetes-list-type"];
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  const mapType = schema["x-kubernetes-map-type"];
  if (listType !== undefined) {
    if (schema.type !== "array")
      problems.at("type").invalid(schema.type ?? "", "must be array if x-kubernetes-list-type is specified");
    problems.at("x-kubernetes-list-type").oneOf(listType, ["atomic", "map", "set"]);
  }
  if (listType === "map") {
    if (keys.length === 0)
      problems.at("x-kubernetes-list-map-keys").required("must not be empty if x-kubernetes-list-type is map");
    const declared = itemsOf(schema)?.properties ?? {};
    for (const [index, key] of keys.entries())
      if (!Object.hasOwn(declared, key))
        problems
          .at("x-kubernetes-list-map-keys")
          .index(index)
          .invalid(key, "entries in x-kubernetes-list-map-keys must all be names of item properties");
  } else if (keys.length > 0)
    problems
      .at("x-kubernetes-list-type")
      .invalid(listType ?? null, "must be map if x-kubernetes-list-map-keys is non-empty");
  if (mapType !== undefined) problems.at("x-kubernetes-map-type").oneOf(mapType, ["atomic", "granular"]);
}

function validateInner(schema: Schema, { isRoot, depth }: Place, problems: Problems): void {
  const { properties = {}, additionalProperties, items } = schema;
  if (additionalProperties !== undefined && Object.keys(properties).length > 0)
    problems.at("additionalProperties").forbidden("additionalProperties and properties are mutual exclusive");
  for (const [name, inner] of Object.entries(properties)) {
    const at = problems.at("properties").key(name);
    if (isRoot === true && name === "metadata") validateMetadata(inner, at);
    else visit(inner, { within: "object", depth: depth + 1 }, at);
  }
  const values = valuesOf(schema);
  if (values !== undefined) visit(values, { within: "object", depth: depth + 1 }, problems.at("additionalProperties"));
  if (Array.isArray(items)) problems.at("items").forbidden("items must be a schema object and not an array");
  else if (items !== undefined) visit(items as Schema, { within: "array", depth: depth + 1 }, problems.at("items"));
  else if (schema.type === "array") problems.at("items").required("must be specified");
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  for (const [name, all] of Object.entries({ allOf, anyOf, oneOf }))
    for (const [index, inner] of all.entries()) validateJunctor(inner, schema, problems.at(name).index(index));
  if (not !== undefined) validateJunctor(not, schema, problems.at("not"));
}

function validateMetadata(schema: Schema, problems: Problems): void {
  const others = Object.keys(schema.properties ?? {}).filter((name) => name !== "name" && name !== "generateName");
  if (others.length > 0)
    problems.forbidden(
      "must not specify anything other than name and generateName, but metadata is implicitly specified",
    );
  if (schema.type !== undefined && schema.type !== "object") problems.at("type").invalid(schema.type, "must be object");
}

const onlyOutside = ["type", "default", "additionalProperties", "nullable", "description", "title"] as const;

/** Inside allOf, anyOf, oneOf and not, a schema may constrain values but not declare them. */
function validateJunctor(inner: Schema, outer: Schema, problems: Problems): void {
  for (const name of onlyOutside) {
    const isTyped = name === "type" && outer["x-kubernetes-int-or-string"] === true;
    if (inner[name] !== undefined && !isTyped) problems.at(name).forbidden("must be empty to be structural");
  }
  for (const [name, own] of Object.entries(inner.properties ?? {})) {
    const declared = Object.hasOwn(outer.properties ?? {}, name) ? outer.properties?.[name] : valuesOf(outer);
    const at = problems.at("properties").key(name);
    if (declared === undefined) at.required("must be defined outside of it, too, to be structural");
    else validateJunctor(own, declared, at);
  }
}

/** A default must be valid against its schema. */
function validateDefault(schema: Schema, problems: Problems): void {
  if (schema.default === undefined) return;
  const at = problems.at("default");
  const { value, unknown } = prune(schema.default, schema, false);
  if (unknown.length > 0) at.invalid(schema.default, "must not have unknown fields");
  else validateValue(applyDefaults(value, schema), undefined, schema, at);
}

function validateRulesOf(schema: Schema, isRoot: boolean, problems: Problems): void {
  const at = problems.at("x-kubernetes-validations");
  for (const [index, { rule, problems: found }] of rulesOf(schema, isRoot).entries()) {
    if (rule.rule.trim() === "") at.index(index).at("rule").required("rule is not specified");
    else if (found.rule !== undefined) at.index(index).at("rule").invalid(rule.rule, found.rule);
    if (found.messageExpression !== undefined)
      at.index(index).at("messageExpression").invalid(rule.messageExpression, found.messageExpression);
    if (rule.message?.includes("\n") === true)
      at.index(index).at("message").invalid(rule.message, "message must not contain line breaks");
  }
}
