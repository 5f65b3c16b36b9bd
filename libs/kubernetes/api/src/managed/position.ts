// Types for a value's position in the schema, and for its separately owned parts.
import type { JSONSchemaProps } from "../gen/apiextensions-v1.ts";
import { isJsonObject } from "../object/json.ts";
import type { FieldSchema, ValueType } from "../schema/schema.ts";

/** A value's position in the schema: its type and, for fields, how lists and maps merge. */
export type SchemaPosition = {
  readonly type: ValueType | undefined;
  readonly field: FieldSchema | undefined;
  /** For custom resources, the CRD's schema of this value. */
  readonly schema?: JSONSchemaProps | undefined;
  readonly isRoot?: boolean | undefined;
};

export type Part = { readonly value: unknown; readonly position: SchemaPosition };
export type PartKind = "struct" | "map" | "list" | "set";
export type Parts = { readonly kind: PartKind; readonly items: ReadonlyMap<string, Part> };

export const unknownPosition: SchemaPosition = { type: undefined, field: undefined };

/** Default values of list keys that an item omits. */
const keyDefaults: Readonly<Record<string, unknown>> = { protocol: "TCP" };

/** `k:{"name":"c"}` of an item. */
export function keyElement(item: unknown, keys: readonly string[]): string {
  const fields = isJsonObject(item) ? item : {};
  let pairs = "";
  for (const key of keys.length > 1 ? keys.toSorted() : keys)
    pairs += `${pairs === "" ? "" : ","}${JSON.stringify(key)}:${JSON.stringify(fields[key] ?? keyDefaults[key] ?? null)}`;
  return `k:{${pairs}}`;
}
