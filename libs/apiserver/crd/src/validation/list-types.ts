// Validates that the items of a set, and the keys of a map list, are unique.
import { isJsonObject, type Problems } from "@keelson/api";
import { anywhere, type Schema } from "../schema/schema.ts";
import { canonicalJson, eachInner, oldField } from "./correlate.ts";

const isKeyed = ({ "x-kubernetes-list-type": type }: Schema): boolean => type === "set" || type === "map";
const hasKeyed = anywhere(isKeyed);

export function validateListTypes(value: unknown, schema: Schema, problems: Problems): void {
  if (!hasKeyed(schema)) return;
  if (Array.isArray(value) && isKeyed(schema)) validateUnique(value, schema, problems);
  eachInner({ value, old: undefined, schema }, problems, (inner, _old, own, at) => validateListTypes(inner, own, at));
}

/** A key that occurs several times is reported once. */
function validateUnique(items: readonly unknown[], schema: Schema, problems: Problems): void {
  const keys = schema["x-kubernetes-list-type"] === "map" ? (schema["x-kubernetes-list-map-keys"] ?? []) : undefined;
  const stray = keys === undefined ? -1 : items.findIndex((item) => item !== null && !isJsonObject(item));
  if (stray >= 0) return problems.index(stray).invalid(items[stray], "must be an object for an array of list-type map");
  const counts = new Map<string, number>();
  for (const [index, item] of items.entries()) {
    const key =
      keys === undefined ? item : Object.fromEntries(keys.toSorted().map((name) => [name, oldField(item, name)]));
    const text = canonicalJson(key);
    const count = (counts.get(text) ?? 0) + 1;
    counts.set(text, count);
    if (count === 2) problems.index(index).duplicate(key);
  }
}
