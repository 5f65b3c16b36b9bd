// Accessors for objects of any kind and release, by a path of field names. A field that is missing or has another type
// reads as empty, and inherited properties such as `constructor` are not fields.
import type { ObjectLike } from "../plan/resource-type.ts";
import { isJsonObject, type JsonObject, type JsonValue } from "./json.ts";

/** What the accessors read from: any JSON value, or an object whose fields have not been checked. */
export type Fields = JsonValue | { readonly [field: string]: unknown } | undefined;

/** The value at `path`, of any type. */
export function fieldAt(object: Fields, ...path: readonly string[]): JsonValue | undefined {
  return follow(object, path);
}

/** The string at `path`, or "". */
export function stringAt(object: Fields, ...path: readonly string[]): string {
  const value = follow(object, path);
  return typeof value === "string" ? value : "";
}

/** The string or number at `path` as text, or "". Use `stringAt` where a number must not pass for a string. */
export function textAt(object: Fields, ...path: readonly string[]): string {
  const value = follow(object, path);
  return typeof value === "string" || typeof value === "number" || typeof value === "bigint" ? String(value) : "";
}

/** The number at `path`, rounded if it is beyond 2^53. */
export function numberAt(object: Fields, ...path: readonly string[]): number | undefined {
  const value = follow(object, path);
  return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
}

/** The object at `path`, or undefined. */
export function childAt(object: Fields, ...path: readonly string[]): JsonObject | undefined {
  const value = follow(object, path);
  return isJsonObject(value) ? value : undefined;
}

/** The object at `path`, or an empty one. */
export function objectAt(object: Fields, ...path: readonly string[]): JsonObject {
  return childAt(object, ...path) ?? {};
}

/** The list at `path`, or an empty one. */
export function listAt(object: Fields, ...path: readonly string[]): readonly JsonValue[] {
  const value = follow(object, path);
  return isList(value) ? value : [];
}

/** The objects in the list at `path`. */
export function objectsAt(object: Fields, ...path: readonly string[]): readonly JsonObject[] {
  return listAt(object, ...path).filter(isJsonObject);
}

/** The strings in the list at `path`. */
export function stringsAt(object: Fields, ...path: readonly string[]): readonly string[] {
  return listAt(object, ...path).filter((item) => typeof item === "string");
}

/** `Array.isArray` for read-only lists. */
export function isList(value: JsonValue | undefined): value is readonly JsonValue[] {
  return Array.isArray(value);
}

/** The entry of `status.conditions` with this type. */
export function conditionOf(object: Fields, type: string): JsonValue | undefined {
  return listAt(object, "status", "conditions").find((condition) => stringAt(condition, "type") === type);
}

/** Whether the object has a deletion timestamp. */
export function isTerminating(object: Fields | ObjectLike): boolean {
  // Read directly, since controllers ask this of every pod.
  const timestamp = (object as ObjectLike | null | undefined)?.metadata?.deletionTimestamp;
  return typeof timestamp === "string" && timestamp !== "";
}

/** The owner reference with `controller: true`. `controllerOf` does the same for a typed object. */
export function controllerReference(object: Fields): JsonValue | undefined {
  return listAt(object, "metadata", "ownerReferences").find((owner) => fieldAt(owner, "controller") === true);
}

function follow(object: Fields, path: readonly string[]): JsonValue | undefined {
  let value = object as JsonValue | undefined;
  for (const name of path) value = isJsonObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
  return value;
}
