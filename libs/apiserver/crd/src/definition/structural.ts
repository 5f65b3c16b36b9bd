// Validates that a schema is structural: every field has one declared type, and allOf, anyOf, oneOf and not only
// constrain values. Pruning, defaulting and CEL rely on this.
import { jsonEqual, type Problems } from "@keelson/api";
import { childrenOf, itemsOf, junctorsOf, propertyOf, type Schema } from "../schema/schema.ts";
import { patternProblem } from "../validation/patterns.ts";

const missingType = {
  root: "must not be empty at the root",
  item: "must not be empty for specified array items",
  field: "must not be empty for specified object fields",
} as const;

export function validateStructural(schema: Schema, problems: Problems): void {
  visit(schema, "root", problems);
  for (const { step, schema: inner } of junctorsOf(schema))
    validateDeclared(inner, schema, { outer: problems, path: problems.at(step).path });
}

function visit(schema: Schema, level: keyof typeof missingType, problems: Problems): void {
  validateType(schema, level, problems);
  if (level === "root" && schema.additionalProperties !== undefined)
    problems.at("additionalProperties").forbidden("must not be used at the root");
  if (schema["x-kubernetes-int-or-string"] === true)
    for (const keyword of ["x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource"] as const)
      if (schema[keyword] === true)
        problems.at(keyword).invalid(true, "must be false if x-kubernetes-int-or-string is true");
  if (schema["x-kubernetes-embedded-resource"] === true) validateEmbedded(schema, problems);
  if (level === "root" || schema["x-kubernetes-embedded-resource"] === true) validateTypeFields(schema, problems);
  const metadata = level === "root" ? propertyOf(schema, "metadata") : undefined;
  if (metadata !== undefined) validateRootMetadata(metadata, problems.at("properties[metadata]"));
  validateConstraints(schema, problems);
  for (const { step, schema: inner } of childrenOf(schema))
    visit(inner, step === "items" ? "item" : "field", problems.at(step));
}

function validateType(schema: Schema, level: keyof typeof missingType, problems: Problems): void {
  const { type = "" } = schema;
  const isFree =
    schema["x-kubernetes-int-or-string"] === true || schema["x-kubernetes-preserve-unknown-fields"] === true;
  if (schema["x-kubernetes-embedded-resource"] === true)
    requireType(schema, "object", "x-kubernetes-embedded-resource is true", problems);
  else if (type === "" && !isFree) problems.at("type").required(missingType[level]);
  if (level === "root" && type !== "" && type !== "object")
    problems.at("type").invalid(type, "must be object at the root");
  if (type === "array" && schema.items === undefined) problems.at("items").required("must be specified");
}

export function requireType({ type = "" }: Schema, wanted: string, condition: string, problems: Problems): void {
  const detail = `must be ${wanted} if ${condition}`;
  if (type === "") problems.at("type").required(detail);
  else if (type !== wanted) problems.at("type").invalid(type, detail);
}

function validateEmbedded(schema: Schema, problems: Problems): void {
  if (schema.additionalProperties !== undefined)
    problems.at("additionalProperties").forbidden("must not be used if x-kubernetes-embedded-resource is set");
  if (schema["x-kubernetes-preserve-unknown-fields"] !== true && !isSet(schema.properties))
    problems
      .at("properties")
      .required(
        "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields",
      );
}

function validateTypeFields(schema: Schema, problems: Problems): void {
  for (const [name, wanted] of Object.entries({ apiVersion: "string", kind: "string", metadata: "object" })) {
    const { type = "" } = propertyOf(schema, name) ?? { type: wanted };
    if (type !== wanted) problems.at(`properties[${name}].type`).invalid(type, `must be ${wanted}`);
  }
}

function validateRootMetadata(schema: Schema, problems: Problems): void {
  const hasOtherField = Object.keys(schema.properties ?? {}).some((name) => name !== "name" && name !== "generateName");
  const allowed = ["type", "default", "properties", "example", "externalDocs"];
  if (hasOtherField || keywordsOf(schema).some((keyword) => !allowed.includes(keyword)))
    problems.forbidden(
      "must not specify anything other than name and generateName, but metadata is implicitly specified",
    );
}

/** False for what Go reads as the zero value. */
export function isSet(value: unknown): boolean {
  if (value === undefined || value === null || value === false || value === "") return false;
  return typeof value !== "object" || Object.keys(value).length > 0;
}

/** The keywords that a schema uses. */
export function keywordsOf(schema: Schema): readonly string[] {
  const pointers = [
    "$ref",
    "additionalItems",
    "additionalProperties",
    "default",
    "items",
    "not",
    "x-kubernetes-list-type",
    "x-kubernetes-map-type",
  ];
  return Object.entries(schema)
    .filter(([keyword, value]) => (pointers.includes(keyword) ? (value ?? null) !== null : isSet(value)))
    .map(([keyword]) => keyword);
}

const intOrString = [{ type: "integer" }, { type: "string" }];

/** The usual spelling of int-or-string is the one place where a junctor may name types: in `anyOf` or `allOf[0].anyOf`. */
function validateConstraints(
  schema: Schema,
  problems: Problems,
  exempt: readonly Schema[] = [schema, ...(schema.allOf ?? []).slice(0, 1)],
): void {
  const { pattern = "" } = schema;
  const problem = pattern === "" ? undefined : patternProblem(pattern);
  if (problem !== undefined)
    problems.at("pattern").invalid(pattern, `must be a valid regular expression, but isn't: ${problem}`);
  const isIntOrString = exempt.includes(schema) && jsonEqual(schema.anyOf, intOrString);
  for (const { step, schema: inner } of junctorsOf(schema))
    if (!(isIntOrString && step.startsWith("anyOf"))) validateNested(inner, problems.at(step), exempt);
}

/** What must not appear inside a junctor, with the word for its absence. */
const declarations: ReadonlyMap<string, string> = new Map([
  ["type", "empty"],
  ["additionalProperties", "undefined"],
  ["default", "undefined"],
  ["title", "empty"],
  ["description", "empty"],
  ["nullable", "false"],
  ["x-kubernetes-preserve-unknown-fields", "false"],
  ["x-kubernetes-embedded-resource", "false"],
  ["x-kubernetes-int-or-string", "false"],
  ["x-kubernetes-list-map-keys", "empty"],
  ["x-kubernetes-list-type", "undefined"],
  ["x-kubernetes-map-type", "undefined"],
  ["x-kubernetes-validations", "empty"],
]);

function validateNested(schema: Schema, problems: Problems, exempt: readonly Schema[]): void {
  validateConstraints(schema, problems, exempt);
  for (const keyword of keywordsOf(schema))
    if (declarations.has(keyword) && (keyword !== "additionalProperties" || schema.additionalProperties !== false))
      problems.at(keyword).forbidden(`must be ${declarations.get(keyword)} to be structural`);
  if (propertyOf(schema, "metadata") !== undefined)
    problems.at("properties[metadata]").forbidden("must not be specified in a nested context");
  for (const { step, schema: inner } of childrenOf(schema))
    if (step !== "additionalProperties") validateNested(inner, problems.at(step), []);
}

/** What a junctor of the root constrains must be declared outside of it. Upstream does not ask this of other junctors. */
function validateDeclared(
  nested: Schema,
  declared: Schema | undefined,
  { outer, path }: { outer: Problems; path: string },
): void {
  if (declared === undefined) return outer.required(`because it is defined in ${path}`);
  for (const { step, schema } of junctorsOf(nested))
    validateDeclared(schema, declared, { outer, path: `${path}.${step}` });
  for (const { step, schema, name } of childrenOf(nested)) {
    const counterpart = name === undefined ? itemsOf(declared) : propertyOf(declared, name);
    if (step !== "additionalProperties")
      validateDeclared(schema, counterpart, { outer: outer.at(step), path: `${path}.${step}` });
  }
}
