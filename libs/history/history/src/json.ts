// Copies of objects with fields set or removed.
import { fieldAt, isJsonObject, type JsonObject, type JsonValue, objectAt } from "@keelson/api";

/** A copy with the field at `path` set, or removed if `value` is undefined. Removing creates no parents. */
export function withField(object: JsonObject, path: readonly string[], value: JsonValue | undefined): JsonObject {
  const [name = "", ...rest] = path;
  if (value === undefined && fieldAt(object, ...path) === undefined) return object;
  const inner = rest.length === 0 ? value : withField(objectAt(object, name), rest, value);
  if (inner !== undefined) return { ...object, [name]: inner };
  const { [name]: _removed, ...others } = object;
  return others;
}

export function withoutFields(object: JsonObject, paths: readonly (readonly string[])[]): JsonObject {
  return paths.reduce((rest: JsonObject, path) => withField(rest, path, undefined), object);
}

/** The names of the fields of all objects, in the order in which they first appear. */
export function fieldNames(...objects: readonly JsonObject[]): readonly string[] {
  return [...new Set(objects.flatMap((object) => Object.keys(object)))];
}

/** A copy with each text replaced. Returns `value` itself if no text in it changes. */
export function mapTexts(value: JsonValue | undefined, replace: (text: string) => string): JsonValue | undefined {
  if (typeof value === "string") return replace(value);
  if (typeof value !== "object" || value === null) return value;
  // Most objects stay as they are, and a feed passes every one through here, so nothing is copied before a text changes.
  let copy: JsonValue | undefined;
  for (const name of isJsonObject(value) ? Object.keys(value) : value.keys()) {
    const inner = (value as JsonObject)[name];
    const mapped = mapTexts(inner, replace);
    if (Object.is(mapped, inner)) continue;
    copy ??= isJsonObject(value) ? { ...value } : [...value];
    Object.defineProperty(copy, name, { value: mapped });
  }
  return copy ?? value;
}
