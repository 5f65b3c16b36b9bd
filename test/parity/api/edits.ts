// Edits of JSON values by path, and the reverse: the edits that turn one value into another.
import { isJsonObject, type JsonObject, type JsonValue } from "@keelson/api";

export type Path = readonly (string | number)[];

/** Sets the value at `path`, or removes it when `value` is undefined. */
export type Edit = { readonly path: Path; readonly value: JsonValue | undefined };

/** Parses `spec.ports.0.name`. A key that contains dots is written in parentheses: `metadata.labels.(a.io/b)`. */
export function parsePath(text: string): Path {
  return [...text.matchAll(/\(([^)]*)\)|[^.]+/g)].map(([part, key]) => key ?? (/^\d+$/.test(part) ? +part : part));
}

export function formatPath(path: Path): string {
  return path.map((part) => (typeof part === "string" && /^\d*$|\./.test(part) ? `(${part})` : part)).join(".");
}

export function valueAt(value: JsonValue | undefined, path: Path): JsonValue | undefined {
  return path.reduce(childOf, value);
}

function childOf(value: JsonValue | undefined, part: string | number): JsonValue | undefined {
  if (Array.isArray(value)) return (value as readonly JsonValue[])[Number(part)];
  return isJsonObject(value) && Object.hasOwn(value, part) ? value[part] : undefined;
}

/** A copy of `object` with the edits applied. Missing parents are created. */
export function edited(object: JsonObject, edits: readonly Edit[]): JsonObject {
  return edits.reduce((sofar, { path, value }) => withValue(sofar, path, value) as JsonObject, object);
}

function withValue(parent: JsonValue | undefined, path: Path, value: JsonValue | undefined): JsonValue | undefined {
  const [part, ...rest] = path;
  if (part === undefined) return value;
  if (value === undefined && valueAt(parent, path) === undefined) return parent;
  const child = withValue(childOf(parent, part), rest, value);
  if (typeof part === "number") {
    const items: readonly JsonValue[] = Array.isArray(parent) ? parent : [];
    return child === undefined ? items.toSpliced(part, 1) : items.toSpliced(part, 1, child);
  }
  const { [part]: _old, ...others } = isJsonObject(parent) ? parent : {};
  return child === undefined ? others : { ...others, [part]: child };
}

/** The edits that turn `from` into `to`, in the order of their paths. Lists of different lengths are replaced whole. */
export function editsBetween(from: JsonValue | undefined, to: JsonValue | undefined, path: Path = []): Edit[] {
  if (Array.isArray(from) && Array.isArray(to) && from.length === to.length)
    return from.flatMap((item: JsonValue, index) => editsBetween(item, to[index] as JsonValue, [...path, index]));
  if (!isJsonObject(from) || !isJsonObject(to)) return from === to ? [] : [{ path, value: to }];
  const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])].sort();
  return keys.flatMap((key) => editsBetween(childOf(from, key), childOf(to, key), [...path, key]));
}

/** `spec.replicas=3`, or `spec.replicas removed`. */
export function formatEdit({ path, value }: Edit): string {
  return value === undefined ? `${formatPath(path)} removed` : `${formatPath(path)}=${shortened(sortedJson(value))}`;
}

export function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_key, inner: unknown) =>
    isJsonObject(inner) ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1))) : inner,
  );
}

/** Writes a long run of one character as `a×254`. */
export function shortened(text: string): string {
  return text.replaceAll(/([a-z])\1{19,}/g, (run, letter: string) => `${letter}×${run.length}`);
}
