// Navigates a structural schema: the schema of a field, of a list's items, or of a map's values. The schema is the
// CRD's raw JSON. Field names are untrusted, so only own properties count.
import type { CustomResourceDefinitionVersion } from "@keelson/api";

/** A structural schema: `JSONSchemaProps` of apiextensions.k8s.io/v1. */
export type Schema = NonNullable<NonNullable<CustomResourceDefinitionVersion["schema"]>["openAPIV3Schema"]>;

/** The declared field `name`; undefined when the schema does not name it. */
export function propertyOf(schema: Schema | undefined, name: string): Schema | undefined {
  const properties = schema?.properties;
  return properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : undefined;
}

/** The schema of additionalProperties; undefined if there is none. */
export function valuesOf(schema: Schema | undefined): Schema | undefined {
  const values = schema?.additionalProperties;
  return typeof values === "object" ? values : undefined;
}

/** True when undeclared fields are not pruned. With `additionalProperties: false`, validation rejects them. */
export function isMap(schema: Schema): boolean {
  return schema.additionalProperties !== undefined;
}

/** The schema of every item of a list. */
export function itemsOf(schema: Schema | undefined): Schema | undefined {
  const items = schema?.items;
  return items === undefined || Array.isArray(items) ? undefined : (items as Schema);
}

/** Fields that every resource has; a schema need not declare them. */
export const typeFields: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);

export type Rule = NonNullable<Schema["x-kubernetes-validations"]>[number];

/** A schema inside another, with its path from there: `properties[spec]`, `allOf[0]`. */
export type Child = { readonly step: string; readonly schema: Schema };

/** The schemas of the values inside a value. `name` is set for a declared field. */
export function childrenOf(schema: Schema): readonly (Child & { readonly name?: string })[] {
  const [values, items] = [valuesOf(schema), itemsOf(schema)];
  return [
    ...(values === undefined ? [] : [{ step: "additionalProperties", schema: values }]),
    ...Object.entries(schema.properties ?? {}).map(([name, inner]) => ({
      step: `properties[${name}]`,
      schema: inner,
      name,
    })),
    ...(items === undefined ? [] : [{ step: "items", schema: items }]),
  ];
}

/** The schemas in allOf, anyOf, oneOf and not, which constrain the same value. */
export function junctorsOf({ allOf = [], anyOf = [], oneOf = [], not }: Schema): readonly Child[] {
  const listed = Object.entries({ allOf, anyOf, oneOf }).flatMap(([keyword, schemas]) =>
    schemas.map((schema, index) => ({ step: `${keyword}[${index}]`, schema })),
  );
  return not === undefined ? listed : [...listed, { step: "not", schema: not }];
}

/** `schema` and every schema inside it, level by level. */
export function levelsOf(schema: Schema): readonly (readonly Schema[])[] {
  const levels: (readonly Schema[])[] = [];
  for (let level = [schema]; level.length > 0;) {
    levels.push(level);
    level = level.flatMap((one) => [...childrenOf(one), ...junctorsOf(one)].map((child) => child.schema));
  }
  return levels;
}

/** Makes a memoized test of whether `test` holds for a schema or for that of any value inside it. */
export function anywhere(test: (schema: Schema) => boolean): (schema: Schema) => boolean {
  const known = new WeakMap<Schema, boolean>();
  const holds = (schema: Schema): boolean => {
    const result = known.get(schema) ?? (test(schema) || childrenOf(schema).some((child) => holds(child.schema)));
    known.set(schema, result);
    return result;
  };
  return holds;
}
