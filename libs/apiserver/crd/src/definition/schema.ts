// Validates the schema of a version, in upstream's stages: its structure, then its defaults, then its keywords and its
// CEL rules. A stage that needs an earlier one to have passed is skipped otherwise.
import type { Problems } from "@keelson/api";
import { schemaDepthMax } from "../limits.ts";
import {
  childrenOf,
  itemsOf,
  junctorsOf,
  levelsOf,
  propertyOf,
  type Schema,
  typeFields,
  valuesOf,
} from "../schema/schema.ts";
import { validateDefaults } from "./defaults.ts";
import { RuleChecks, validateRuleFields } from "./rules.ts";
import { isSet, keywordsOf, requireType, validateStructural } from "./structural.ts";

const unsupported = ["id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"] as const;
const types = ["array", "boolean", "integer", "number", "object", "string"];

type Place = {
  readonly isRoot: boolean;
  /** Below apiVersion, kind or metadata of the object or of an embedded one. */
  readonly isInMeta: boolean;
  /** Why a default is not allowed here. */
  readonly noDefault: string | undefined;
  /** The path of the outermost list whose items cannot be matched with their old values. */
  readonly uncorrelatable: string | undefined;
  /** How many values one object can have here; undefined if the schema sets no limit. */
  readonly occurrences: number | undefined;
  /** Undefined where rules are not compiled. */
  readonly rules: RuleChecks | undefined;
};

export function validateSchema(schema: Schema, problems: Problems): void {
  const levels = levelsOf(schema);
  if (levels.length > schemaDepthMax) return problems.forbidden(`must not nest deeper than ${schemaDepthMax} schemas`);
  if (schema.nullable === true) problems.at("nullable").forbidden("nullable cannot be true at the root");
  const all = levels.flat();
  const start = problems.found.length;
  const isSound =
    all.every(isSupported) &&
    passes(problems, () => validateStructural(schema, problems)) &&
    passes(problems, () => validateDefaults(schema, problems));
  const rules = isSound ? new RuleChecks() : undefined;
  const place = {
    isRoot: true,
    isInMeta: false,
    noDefault: undefined,
    uncorrelatable: undefined,
    occurrences: 1,
    rules,
  };
  visit(schema, place, problems);
  rules?.report(problems);
  if (problems.found.length === start && all.some((one) => isSet(one.$schema)))
    problems.invalid("", "OpenAPIV3Schema 'schema' is not supported");
}

function passes(problems: Problems, validate: () => void): boolean {
  const before = problems.found.length;
  validate();
  return problems.found.length === before;
}

function isSupported(schema: Schema): boolean {
  const isTuple = Array.isArray(schema.items) && schema.items.length > 0;
  const isMalformed = isTuple || schema["x-kubernetes-preserve-unknown-fields"] === false || isSet(schema.$schema);
  return !isMalformed && !unsupported.some((keyword) => uses(schema, keyword));
}

function uses(schema: Schema, keyword: (typeof unsupported)[number]): boolean {
  return keyword === "additionalItems" || keyword === "$ref" ? schema[keyword] !== undefined : isSet(schema[keyword]);
}

function visit(schema: Schema, place: Place, problems: Problems): void {
  const isValid = passes(problems, () => {
    validateKeywords(schema, place, problems);
    for (const child of childrenOf(schema))
      visit(child.schema, placeBelow(schema, child, place, problems), problems.at(child.step));
    for (const { step, schema: inner } of junctorsOf(schema))
      visit(inner, { ...place, isRoot: false, rules: undefined }, problems.at(step));
    validateListType(schema, problems);
    validateRuleFields(schema, problems);
  });
  if (isValid) place.rules?.check(schema, place, problems);
}

function placeBelow(
  parent: Schema,
  { step, name }: { step: string; name?: string },
  place: Place,
  problems: Problems,
): Place {
  const limit = name !== undefined ? 1 : step === "items" ? parent.maxItems : parent.maxProperties;
  const occurrences =
    limit === undefined || place.occurrences === undefined ? undefined : place.occurrences * Math.max(0, Number(limit));
  const below = { ...place, isRoot: false, occurrences };
  if (step === "items")
    return parent["x-kubernetes-list-type"] === "map"
      ? below
      : { ...below, uncorrelatable: place.uncorrelatable ?? problems.path };
  if (name === undefined)
    return place.isInMeta ? { ...below, noDefault: "inside additionalProperties applying to object metadata" } : below;
  if (!typeFields.has(name)) return below;
  if (place.isRoot) return { ...below, isInMeta: true, noDefault: `in top-level ${name}` };
  return parent["x-kubernetes-embedded-resource"] === true ? { ...below, isInMeta: true } : below;
}

function validateKeywords(schema: Schema, { isInMeta, noDefault }: Place, problems: Problems): void {
  const { type = "", items, additionalProperties } = schema;
  if (type !== "") problems.at("type").oneOf(type, types);
  if (type === "null") problems.at("type").forbidden("type cannot be set to null, use nullable as an alternative");
  if (noDefault !== undefined && (schema.default ?? null) !== null)
    problems.at("default").forbidden(`must not be set ${noDefault}`);
  for (const keyword of unsupported)
    if (uses(schema, keyword)) problems.at(keyword).forbidden(`${keyword} is not supported`);
  if (Array.isArray(items) && items.length > 0)
    problems.at("items").forbidden("items must be a schema object and not an array");
  if (isInMeta && schema["x-kubernetes-embedded-resource"] === true)
    problems.at("x-kubernetes-embedded-resource").forbidden("must not be used inside of resource meta");
  if (schema.uniqueItems === true)
    problems
      .at("uniqueItems")
      .forbidden("uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  if (isSet(schema.properties) && (additionalProperties === false || valuesOf(schema) !== undefined))
    problems.at("additionalProperties").forbidden("additionalProperties and properties are mutual exclusive");
  if (schema["x-kubernetes-preserve-unknown-fields"] === false)
    problems.at("x-kubernetes-preserve-unknown-fields").invalid(false, "must be true or undefined");
  const mapType = schema["x-kubernetes-map-type"];
  if (mapType !== undefined) requireType(schema, "object", "x-kubernetes-map-type is specified", problems);
  problems.at("x-kubernetes-map-type").optionalOneOf(mapType, ["atomic", "granular"]);
}

function validateListType(schema: Schema, problems: Problems): void {
  const { "x-kubernetes-list-type": listType, "x-kubernetes-list-map-keys": keys = [] } = schema;
  const at = problems.at("x-kubernetes-list-type");
  if (listType !== undefined) requireType(schema, "array", "x-kubernetes-list-type is specified", problems);
  at.optionalOneOf(listType, ["atomic", "set", "map"]);
  const needsMap = "must be map if x-kubernetes-list-map-keys is non-empty";
  if (keys.length > 0 && listType === undefined) at.required(needsMap);
  else if (keys.length > 0 && listType !== "map") at.invalid(listType, needsMap);
  const items = itemsOf(schema);
  if ((listType === "set" || listType === "map") && items?.nullable === true)
    problems.at("items.nullable").forbidden(`cannot be nullable when x-kubernetes-list-type is ${listType}`);
  if (listType === "set" && schema.type === "array" && items !== undefined)
    validateSetItems(items, problems.at("items"));
  if (listType === "map") validateMapKeys(schema, keys, problems);
}

function validateSetItems(items: Schema, problems: Problems): void {
  const detail = "must be atomic as item of a list with x-kubernetes-list-type=set";
  const listType = items["x-kubernetes-list-type"];
  if (items.type === "array" && (listType ?? "atomic") !== "atomic")
    problems.at("x-kubernetes-list-type").invalid(listType, detail);
  if (items.type === "object" && items["x-kubernetes-map-type"] !== "atomic")
    problems.at("x-kubernetes-map-type").invalid(null, detail);
}

function validateMapKeys(schema: Schema, keys: readonly string[], problems: Problems): void {
  const atKeys = problems.at("x-kubernetes-list-map-keys");
  const items = itemsOf(schema);
  if (keys.length === 0) atKeys.required("must not be empty if x-kubernetes-list-type is map");
  if (schema.items === undefined)
    return problems.at("items").required("must have a schema if x-kubernetes-list-type is map");
  if (items === undefined)
    return problems
      .at("items")
      .invalid(schema.items, "must only have a single schema if x-kubernetes-list-type is map");
  const isObject = items.type === "object";
  if (!isObject)
    problems
      .at("items.type")
      .invalid(items.type ?? "", "must be object if parent array's x-kubernetes-list-type is map");
  else if (new Set(keys).size < keys.length) atKeys.invalid(keys, "must not contain duplicate entries");
  const required = new Set(items.required);
  for (const key of keys) {
    const property = propertyOf(items, key);
    const at = problems.at(`items.properties[${key}]`);
    if (property === undefined) {
      if (isObject) atKeys.invalid(keys, "entries must all be names of item properties");
      continue;
    }
    if (isObject && (property.type === "array" || property.type === "object"))
      at.at("type").invalid("object", "must be a scalar type if parent array's x-kubernetes-list-type is map");
    const because = "this property is in x-kubernetes-list-map-keys, so it";
    if (!required.has(key) && (property.default ?? null) === null)
      at.at("default").required(`${because} must have a default or be a required property`);
    if (property.nullable === true) at.at("nullable").forbidden(`${because} cannot be nullable`);
  }
}

/** By Go's field names, as the message gives them. */
const rootKeywords = (
  "Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern MaxItems " +
  "MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields XValidations"
).split(" ");

/** The status is validated apart from the rest, so nothing at the root may relate the two. */
export function validateRootWithStatus(schema: Schema, problems: Problems): void {
  const { type = "" } = schema;
  const allowed = rootKeywords.map((name) => name.toLowerCase());
  const condition = "at the root of the schema if the status subresource is enabled";
  if (type !== "" && type !== "object")
    problems.at("type").invalid(type, `only "object" is allowed as the type ${condition}`);
  else if (
    keywordsOf(schema).some((keyword) => !allowed.includes(keyword.replaceAll(/kubernetes|-/g, "").toLowerCase()))
  )
    problems.invalid(keywordsOf(schema), `only [${rootKeywords.join(" ")}] fields are allowed ${condition}`);
}
