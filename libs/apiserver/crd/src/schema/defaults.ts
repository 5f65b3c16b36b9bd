// Defaults of a structural schema, filled in when an object is written and again when it is read. Follows structural
// defaulting.
import { draftOf, emptyObject, isJsonObject } from "@keelson/api";
import { itemsOf, propertyOf, type Schema, valuesOf } from "./schema.ts";

/** A copy of `value` with the defaults of absent fields; null counts as absent where the schema does not allow it. */
export function applyDefaults(value: unknown, schema: Schema | undefined): unknown {
  if (schema === undefined) return value;
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return items === undefined ? value : value.map((item) => applyDefaults(orDefault(item, items), items));
  }
  if (!isJsonObject(value)) return value;
  const out = emptyObject();
  for (const [name, inner] of Object.entries(value)) {
    const own = propertyOf(schema, name) ?? valuesOf(schema);
    out[name] = own === undefined ? inner : applyDefaults(orDefault(inner, own), own);
  }
  for (const [name, own] of Object.entries(schema.properties ?? {}))
    if ((own.default ?? null) !== null && !Object.hasOwn(out, name))
      out[name] = applyDefaults(draftOf(own.default), own);
  return out;
}

function orDefault(value: unknown, schema: Schema): unknown {
  const replaced = value === null && schema.nullable !== true && schema.default !== undefined;
  return replaced ? draftOf(schema.default) : value;
}

/** A copy without nulls in non-nullable fields that have no default; such nulls mean the same as absence. */
export function withoutNulls(value: unknown, schema: Schema | undefined): unknown {
  if (schema === undefined) return value;
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return value.map((item) => withoutNulls(item, items));
  }
  if (!isJsonObject(value)) return value;
  const out = emptyObject();
  for (const [name, inner] of Object.entries(value)) {
    const own = propertyOf(schema, name) ?? valuesOf(schema);
    if (inner === null && own !== undefined && own.nullable !== true && own.default === undefined) continue;
    out[name] = withoutNulls(inner, own);
  }
  return out;
}
