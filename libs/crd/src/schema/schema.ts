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

/** True when undeclared fields are allowed, with a schema or with none. */
export function isMap(schema: Schema): boolean {
  return schema.additionalProperties !== undefined && schema.additionalProperties !== false;
}

/** The schema of every item of a list. */
export function itemsOf(schema: Schema | undefined): Schema | undefined {
  const items = schema?.items;
  return items === undefined || Array.isArray(items) ? undefined : (items as Schema);
}

/** Fields that every resource has; a schema need not declare them. */
export const typeFields: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);
