// Equality and order of CEL values, where functions of the library need them.
import { isPlainObject } from "@keelson/api";
import { UnsignedInt } from "./engine.ts";

const plain = (value: unknown): unknown => (value instanceof UnsignedInt ? value.valueOf() : value);

export function celEqual(left: unknown, right: unknown): boolean {
  const [a, b] = [plain(left), plain(right)];
  if (a === b) return true;
  if (isNumber(a) && isNumber(b)) return a == b; // eslint-disable-line eqeqeq
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b))
    return (
      Array.isArray(a) &&
      Array.isArray(b) &&
      a.length === b.length &&
      a.every((item, index) => celEqual(item, b[index]))
    );
  if (a instanceof Date && b instanceof Date) return a.getTime() === b.getTime();
  const [mapA, mapB] = [entriesOf(a), entriesOf(b)];
  if (mapA === undefined || mapB === undefined) return a.constructor === b.constructor && textOf(a) === textOf(b);
  return mapA.size === mapB.size && [...mapA].every(([key, value]) => mapB.has(key) && celEqual(value, mapB.get(key)));
}

/** IP addresses, quantities and similar values compare by their string form. */
function textOf(value: { toString(): string }): string {
  return value.toString();
}

function entriesOf(value: object): ReadonlyMap<unknown, unknown> | undefined {
  if (value instanceof Map) return value;
  return isPlainObject(value) ? new Map(Object.entries(value)) : undefined;
}

function isNumber(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

/** Negative, zero or positive; texts by their bytes. */
export function compareValues(left: unknown, right: unknown): number {
  const [a, b] = [plain(left), plain(right)] as [number, number];
  return a < b ? -1 : a > b ? 1 : 0;
}
