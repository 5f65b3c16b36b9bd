// The JSON model of the API. Objects decoded from untrusted input inherit no properties (see decode/). Code that only
// reads uses these readonly types, and code that modifies an object works on a `Draft` copy.

/** Any JSON value. A bigint is an int64 beyond 2^53 (see int64.ts). */
export type JsonValue = null | boolean | number | bigint | string | readonly JsonValue[] | JsonObject;

/** A JSON object; an absent field reads as undefined. */
export type JsonObject = { readonly [field: string]: JsonValue | undefined };

/** RFC 3339 text, second or microsecond precision. */
export type Timestamp = string;

/** A resource quantity in canonical form, e.g. `250m` or `64Mi`; parsed by `parseQuantity`. */
export type QuantityText = string;

/** A number, or text such as `50%` or a port name. */
export type IntOrString = number | string;

/** The same shape with every level writable. */
export type Draft<T> = T extends readonly (infer Item)[]
  ? Draft<Item>[]
  : T extends object
    ? { -readonly [Field in keyof T]: Draft<T[Field]> }
    : T;

/** True for JSON objects, false for arrays, null and scalars. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A deep copy that the caller may change; objects keep no prototype. */
export function draftOf<T>(value: T): Draft<T> {
  return copy(value) as Draft<T>;
}

function copy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copy);
  if (typeof value !== "object" || value === null) return value;
  const out = emptyObject();
  for (const field of Object.keys(value)) {
    const inner = (value as Record<string, unknown>)[field];
    if (inner !== undefined) out[field] = copy(inner);
  }
  return out;
}

/** Instances inherit no properties. `Object.create(null)` would give slow dictionary-mode objects in V8. */
const Bare = function Bare() {} as unknown as new () => Record<string, unknown>;
Bare.prototype = Object.freeze(Object.create(null));

/** A writable object without inherited fields: `__proto__` is a field like any other. */
export function emptyObject(): Record<string, unknown> {
  return new Bare();
}

/** True for what JSON or an object literal makes; false for values with a class of their own. */
export function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype || prototype === Bare.prototype;
}

/** Deep equality of JSON values; absent and undefined fields are equal, field order does not matter. */
export function jsonEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return sameDouble(a, b);
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, index) => jsonEqual(item, b[index]));
  }
  return objectsEqual(a as Record<string, unknown>, b as Record<string, unknown>);
}

/** A large double is stored in integer notation, and so is read back as a bigint. */
function sameDouble(a: unknown, b: unknown): boolean {
  return typeof a === "bigint" ? Number(a) === b : typeof b === "bigint" && Number(b) === a;
}

function objectsEqual(a: Record<string, unknown>, b: Record<string, unknown>): boolean {
  let present = 0;
  for (const field in a) {
    if (a[field] === undefined) continue;
    present++;
    if (!Object.hasOwn(b, field) || !jsonEqual(a[field], b[field])) return false;
  }
  for (const field in b) if (b[field] !== undefined) present--;
  return present === 0;
}
