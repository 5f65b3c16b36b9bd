// Correlates parts of an updated object with the stored one: fields by name, and items of map lists by their keys.
import { isJsonObject, type Problems } from "@keelson/api";
import { itemsOf, propertyOf, type Schema, valuesOf } from "../schema/schema.ts";

export function oldField(old: unknown, name: string): unknown {
  return isJsonObject(old) && Object.hasOwn(old, name) ? old[name] : undefined;
}

/** A lookup of a list's old items. Only lists of type map can be correlated. */
export function oldItems(old: unknown, schema: Schema | undefined): (item: unknown) => unknown {
  const keys = schema?.["x-kubernetes-list-map-keys"];
  if (!Array.isArray(old) || schema?.["x-kubernetes-list-type"] !== "map" || keys === undefined) return () => undefined;
  const byKey = new Map<string, unknown>(old.map((item) => [keyOfItem(item, keys), item]));
  return (item) => byKey.get(keyOfItem(item, keys));
}

/** The key fields of an item as text. */
function keyOfItem(item: unknown, keys: readonly string[]): string {
  return JSON.stringify(keys.map((key) => oldField(item, key) ?? null));
}

/** The same text for equal values, whatever the order of their fields. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join()}]`;
  if (!isJsonObject(value)) return JSON.stringify(value ?? null);
  const fields = Object.keys(value).sort();
  return `{${fields.map((name) => `${JSON.stringify(name)}:${canonicalJson(value[name])}`).join()}}`;
}

/** Visits the items or fields of a value that have a schema, each with its old value. */
export function eachInner(
  { value, old, schema }: { readonly value: unknown; readonly old: unknown; readonly schema: Schema },
  problems: Problems,
  visit: (value: unknown, old: unknown, schema: Schema, problems: Problems) => void,
): void {
  const items = itemsOf(schema);
  if (Array.isArray(value) && items !== undefined) {
    const before = oldItems(old, schema);
    problems.each(value, (item, at) => visit(item, before(item), items, at));
  } else if (isJsonObject(value))
    for (const [name, inner] of Object.entries(value)) {
      const declared = propertyOf(schema, name);
      const own = declared ?? valuesOf(schema);
      if (own !== undefined)
        visit(inner, oldField(old, name), own, declared === undefined ? problems.key(name) : problems.at(name));
    }
}
