// Tolerant accessors for objects of any kind and release. A field that is missing or has another type reads as empty.
import { isJsonObject, type JsonObject, type JsonValue } from "@keelson/api";

export function fieldAt(object: JsonValue | undefined, ...path: readonly string[]): JsonValue | undefined {
  let value = object;
  for (const name of path) value = isJsonObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
  return value;
}

export function textAt(object: JsonValue | undefined, ...path: readonly string[]): string {
  const value = fieldAt(object, ...path);
  return typeof value === "string" || typeof value === "number" || typeof value === "bigint" ? String(value) : "";
}

export function objectAt(object: JsonValue | undefined, ...path: readonly string[]): JsonObject {
  const value = fieldAt(object, ...path);
  return isJsonObject(value) ? value : {};
}

export function listAt(object: JsonValue | undefined, ...path: readonly string[]): readonly JsonValue[] {
  const value = fieldAt(object, ...path);
  return isList(value) ? value : [];
}

export function isList(value: JsonValue | undefined): value is readonly JsonValue[] {
  return Array.isArray(value);
}

export function conditionOf(object: JsonObject, type: string): JsonValue | undefined {
  return listAt(object, "status", "conditions").find((condition) => textAt(condition, "type") === type);
}

export function isTerminating(object: JsonObject | undefined): boolean {
  return textAt(object, "metadata", "deletionTimestamp") !== "";
}

export function controllerReference(object: JsonObject | undefined): JsonValue | undefined {
  return listAt(object, "metadata", "ownerReferences").find((owner) => fieldAt(owner, "controller") === true);
}

/** A copy with the field at `path` set, or removed if `value` is undefined. Removing creates no parents. */
export function withField(object: JsonObject, path: readonly string[], value: JsonValue | undefined): JsonObject {
  const [name = "", ...rest] = path;
  if (value === undefined && fieldAt(object, ...path) === undefined) return object;
  const inner = rest.length === 0 ? value : withField(objectAt(object, name), rest, value);
  if (inner !== undefined) return { ...object, [name]: inner };
  return Object.fromEntries(Object.entries(object).filter(([field]) => field !== name));
}

export function withoutFields(object: JsonObject, paths: readonly (readonly string[])[]): JsonObject {
  return paths.reduce((rest: JsonObject, path) => withField(rest, path, undefined), object);
}

/** The names of the fields of all objects, in the order in which they first appear. */
export function fieldNames(...objects: readonly JsonObject[]): readonly string[] {
  return [...new Set(objects.flatMap((object) => Object.keys(object)))];
}
