// Converts OpenAPI schemas to CEL types by Kubernetes' rules, with escaped field names and the size of each value.
import type { CelType } from "./cel-type.ts";
import { requestBytesMax } from "./limits.ts";
import { reservedWords } from "./syntax/parser.ts";

/** The relevant fields of a structural schema; others are ignored. */
export type OpenApiSchema = {
  readonly type?: string | undefined;
  readonly format?: string | undefined;
  readonly properties?: Readonly<Record<string, OpenApiSchema>> | undefined;
  readonly additionalProperties?: OpenApiSchema | boolean | undefined;
  readonly items?: OpenApiSchema | undefined;
  readonly required?: readonly string[] | undefined;
  readonly default?: unknown;
  readonly enum?: readonly unknown[] | undefined;
  readonly maxLength?: number | bigint | undefined;
  readonly maxItems?: number | bigint | undefined;
  readonly maxProperties?: number | bigint | undefined;
  readonly "x-kubernetes-int-or-string"?: boolean | undefined;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean | undefined;
  readonly "x-kubernetes-embedded-resource"?: boolean | undefined;
  readonly "x-kubernetes-list-type"?: string | undefined;
  readonly "x-kubernetes-list-map-keys"?: readonly string[] | undefined;
};

const escapes: ReadonlyMap<string, string> = new Map([
  ["__", "underscores"],
  [".", "dot"],
  ["-", "dash"],
  ["/", "slash"],
]);
const unescapes: ReadonlyMap<string, string> = new Map(Array.from(escapes, ([plain, word]) => [word, plain]));

/** How expressions spell a field: `x-y` is `x__dash__y`. Undefined for names that no expression can reach. */
export function escapeFieldName(name: string): string | undefined {
  if (reservedWords.has(name)) return `__${name}__`;
  const escaped = name.replaceAll(/__|[.\-/]/g, (found) => `__${escapes.get(found)}__`);
  return /^[A-Za-z_]\w*$/.test(escaped) ? escaped : undefined;
}

export function unescapeFieldName(escaped: string): string {
  if (!escaped.includes("__")) return escaped;
  return escaped.replaceAll(/__([a-z]+)__/g, (whole, word: string) =>
    whole === escaped && reservedWords.has(word) ? word : (unescapes.get(word) ?? whole),
  );
}

/** What a request has left between one pair of quotes or brackets. */
const contentBytesMax = requestBytesMax - 2;
const untyped: CelType = { kind: "dyn", isUntyped: true };

/** The formats that are not strings to an expression, with the least and the most bytes that they take in JSON. */
const formats: ReadonlyMap<string | undefined, { kind: "duration" | "timestamp"; min: number; max: number }> = new Map([
  ["duration", { kind: "duration", min: 3, max: 32 }],
  ["date", { kind: "timestamp", min: 12, max: 12 }],
  ["date-time", { kind: "timestamp", min: 21, max: 32 }],
]);

/** `name` is the type's name and the prefix of its fields' type names. A root has apiVersion, kind and metadata. */
export function typeOfSchema(schema: OpenApiSchema, name: string, isRoot = false): CelType {
  if (schema["x-kubernetes-int-or-string"] === true)
    return { kind: "dyn", sizeMax: limitOf(schema.maxLength, 4) ?? contentBytesMax };
  switch (schema.type) {
    case "boolean":
      return { kind: "bool" };
    case "integer":
      return { kind: "int" };
    case "number":
      return { kind: "double" };
    case "string":
      return typeOfString(schema);
    case "array":
      return typeOfList(schema, name);
    case "object":
      return typeOfObject(
        isRoot || schema["x-kubernetes-embedded-resource"] === true ? asResource(schema) : schema,
        name,
      );
    default:
      return untyped;
  }
}

/** How many values of this schema fit in one request. */
export function occurrencesMax(schema: OpenApiSchema): number {
  return Math.trunc(requestBytesMax / (bytesMin(schema) + 1));
}

function limitOf(limit: number | bigint | undefined, factor = 1): number | undefined {
  return limit === undefined ? undefined : Math.max(0, Number(limit)) * factor;
}

/** Sizes are in bytes, and a character can take four. */
function typeOfString({ format, maxLength, enum: values = [] }: OpenApiSchema): CelType {
  if (format === "byte") return { kind: "bytes", sizeMax: limitOf(maxLength) ?? contentBytesMax };
  const special = formats.get(format);
  if (special !== undefined) return { kind: special.kind, sizeMax: special.max };
  const longest = values.reduce<number>((max, value) => Math.max(max, typeof value === "string" ? value.length : 0), 0);
  return { kind: "string", sizeMax: limitOf(maxLength, 4) ?? (values.length > 0 ? longest : contentBytesMax) };
}

function typeOfList(schema: OpenApiSchema, name: string): CelType {
  const { items = {}, "x-kubernetes-list-type": listType, "x-kubernetes-list-map-keys": keys = [] } = schema;
  const of = typeOfSchema(items, `${name}.@idx`);
  const sizeMax = limitOf(schema.maxItems) ?? Math.trunc(contentBytesMax / (bytesMin(items) + 1));
  const list = { kind: "list", of, sizeMax, isUntyped: of.isUntyped === true } as const;
  if (listType === "map") return { ...list, identity: keys.map((key) => escapeFieldName(key) ?? key) };
  return listType === "set" ? { ...list, identity: "set" } : list;
}

function typeOfObject(schema: OpenApiSchema, name: string): CelType {
  const { properties, additionalProperties } = schema;
  if (typeof additionalProperties === "object") {
    const of = typeOfSchema(additionalProperties, `${name}.@elem`);
    const sizeMax = limitOf(schema.maxProperties) ?? Math.trunc(contentBytesMax / (bytesMin(additionalProperties) + 6));
    return { kind: "map", of, sizeMax, isUntyped: of.isUntyped === true };
  }
  if (properties === undefined) return { kind: "map", of: { kind: "dyn" }, opaqueName: name };
  const fields = (): Record<string, CelType> =>
    Object.fromEntries(
      Object.entries(properties).flatMap(([field, inner]) => {
        const escaped = escapeFieldName(field);
        return escaped === undefined ? [] : [[escaped, typeOfSchema(inner, `${name}.${escaped}`)]];
      }),
    );
  return { kind: "object", name, fields };
}

/** Of an object's metadata, Kubernetes exposes only the names. A schema that has all four fields keeps its limits. */
function asResource(schema: OpenApiSchema): OpenApiSchema {
  const { apiVersion, kind, metadata } = schema.properties ?? {};
  const { name, generateName } = metadata?.properties ?? {};
  if ([apiVersion, kind, name, generateName].every((field) => field?.type === "string")) return schema;
  const text = { type: "string" };
  const capped = (own: OpenApiSchema | undefined, max: number): OpenApiSchema => ({
    ...text,
    maxLength: Math.min(max, limitOf(own?.maxLength) ?? max),
  });
  const names = { type: "object", properties: { name: capped(name, 253), generateName: capped(generateName, 252) } };
  return { ...schema, properties: { ...schema.properties, apiVersion: text, kind: text, metadata: names } };
}

/** The length of the shortest JSON that the schema allows. */
function bytesMin(schema: OpenApiSchema): number {
  if (schema["x-kubernetes-int-or-string"] === true || schema.type === "integer" || schema.type === "number") return 1;
  if (schema.type === "boolean") return 4;
  if (schema.type === "string") return formats.get(schema.format)?.min ?? 2;
  const { properties = {}, required = [] } = schema;
  let total = 2;
  for (const name of new Set(required)) {
    const field = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (field !== undefined && field.default === undefined && typeOfSchema(field, name).isUntyped !== true)
      total += `"${name}":,`.length + bytesMin(field);
  }
  return total;
}
