// Converts OpenAPI schemas to CEL types by Kubernetes' rules, including the escaping of field names.
import type { CelType } from "./cel-type.ts";

/** The relevant fields of a structural schema; others are ignored. */
export type OpenApiSchema = {
  readonly type?: string | undefined;
  readonly format?: string | undefined;
  readonly properties?: Readonly<Record<string, OpenApiSchema>> | undefined;
  readonly additionalProperties?: OpenApiSchema | boolean | undefined;
  readonly items?: OpenApiSchema | undefined;
  readonly "x-kubernetes-int-or-string"?: boolean | undefined;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean | undefined;
  readonly "x-kubernetes-embedded-resource"?: boolean | undefined;
};

/** CEL's reserved words. */
const reserved: ReadonlySet<string> = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(
    " ",
  ),
);

const escapes: readonly (readonly [string, string])[] = [
  ["__", "__underscores__"],
  [".", "__dot__"],
  ["-", "__dash__"],
  ["/", "__slash__"],
];

/** How expressions spell a field: `x-y` is `x__dash__y`. Undefined for names that no expression can reach. */
export function escapeFieldName(name: string): string | undefined {
  if (reserved.has(name)) return `__${name}__`;
  const escaped = name.replaceAll(/__|[.\-/]/g, (found) => escapes.find(([plain]) => plain === found)?.[1] ?? found);
  return /^[A-Za-z_][A-Za-z0-9_]*$/.test(escaped) ? escaped : undefined;
}

/** `name` is the type's name and the prefix of its fields' type names. A root has apiVersion, kind and metadata. */
export function typeOfSchema(schema: OpenApiSchema, name: string, isRoot = false): CelType {
  if (schema["x-kubernetes-int-or-string"] === true) return { kind: "dyn" };
  switch (schema.type) {
    case "boolean":
      return { kind: "bool" };
    case "integer":
      return { kind: "int" };
    case "number":
      return { kind: "double" };
    case "string":
      return typeOfString(schema.format);
    case "array":
      return {
        kind: "list",
        of: schema.items === undefined ? { kind: "dyn" } : typeOfSchema(schema.items, `${name}.items`),
      };
    case "object":
      return typeOfObject(schema, name, isRoot || schema["x-kubernetes-embedded-resource"] === true);
    default:
      return { kind: "dyn" };
  }
}

function typeOfString(format: string | undefined): CelType {
  switch (format) {
    case "byte":
      return { kind: "bytes" };
    case "date":
    case "date-time":
      return { kind: "timestamp" };
    case "duration":
      return { kind: "duration" };
    default:
      return { kind: "string" };
  }
}

function typeOfObject(schema: OpenApiSchema, name: string, isResource: boolean): CelType {
  const { properties, additionalProperties } = schema;
  if (properties === undefined && typeof additionalProperties === "object")
    return { kind: "map", of: typeOfSchema(additionalProperties, `${name}.additionalProperties`) };
  if (properties === undefined && !isResource) return { kind: "map", of: { kind: "dyn" } };
  const fields = (): Record<string, CelType> => {
    const all: Record<string, CelType> = isResource ? { ...ofResource(name) } : {};
    for (const [field, inner] of Object.entries(properties ?? {})) {
      const escaped = escapeFieldName(field);
      if (escaped !== undefined && !(isResource && field === "metadata"))
        all[escaped] = typeOfSchema(inner, `${name}.${escaped}`);
    }
    return all;
  };
  return { kind: "object", name, fields };
}

/** Of an object's metadata, Kubernetes exposes only the name fields to CEL. */
function ofResource(name: string): Record<string, CelType> {
  const text: CelType = { kind: "string" };
  return {
    apiVersion: text,
    kind: text,
    metadata: { kind: "object", name: `${name}.metadata`, fields: { name: text, generateName: text } },
  };
}
