// Equality and order of values. Numbers of different types compare by their value, and values of other different types
// are unequal and have no order.
import { compareBytes, equalBytes, toHex } from "@keelson/base";
import { fail, noSuchOverload } from "./failure.ts";
import type { Meter } from "./meter.ts";
import { Duration, Timestamp } from "./time.ts";
import {
  isList,
  isMapping,
  lookUp,
  type Mapping,
  numberOf,
  Opaque,
  Optional,
  UnorderedList,
  type Value,
} from "./value.ts";

/** What visiting a nested value costs, in steps. */
const visitSteps = 2;

export function equal(a: Value, b: Value, meter: Meter): boolean {
  if (typeof a === "string" || typeof a === "boolean" || a === null) return a === b;
  const [left, right] = [numberOf(a), numberOf(b)];
  if (left !== undefined) return right !== undefined && compareNumbers(left, right) === 0;
  if (isList(a)) return isList(b) && a.length === b.length && equalLists(a, b, meter);
  if (isMapping(a)) return isMapping(b) && a.size === b.size && equalMappings(a, b, meter);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && equalBytes(a, b);
  if (a instanceof Optional && b instanceof Optional && a.value !== undefined && b.value !== undefined)
    return equal(a.value, b.value, meter);
  return a instanceof Opaque && b instanceof Opaque && a.typeName === b.typeName && a.identity === b.identity;
}

/** Equality of a value inside another, which the cost of the operator does not cover. */
export function equalNested(a: Value, b: Value | undefined, meter: Meter): boolean {
  meter.work(visitSteps + (typeof a === "string" || a instanceof Uint8Array ? a.length / 64 : 0));
  return b !== undefined && equal(a, b, meter);
}

function equalLists(a: readonly Value[], b: readonly Value[], meter: Meter): boolean {
  if (!(a instanceof UnorderedList)) return a.every((item, index) => equalNested(item, b[index], meter));
  const byKey = new Map(a.map((item) => [itemKey(item, a.mapKeys, meter), item]));
  const keys = b.map((item) => itemKey(item, a.mapKeys, meter));
  return (
    new Set(keys).size === byKey.size &&
    b.every((item, index) => equalNested(item, byKey.get(keys[index] ?? ""), meter))
  );
}

function equalMappings(a: Mapping, b: Mapping, meter: Meter): boolean {
  for (const key of a.keys()) {
    const [left, right] = [a.get(key), lookUp(b, key)];
    if (left === undefined ? right !== undefined : !equalNested(left, right, meter)) return false;
  }
  return true;
}

/** `a + b`. In a set or a map list, an item of `b` replaces the item of `a` that has its key. */
export function concatenate(a: readonly Value[], b: readonly Value[], meter: Meter): readonly Value[] {
  meter.work(a.length + b.length);
  if (!(a instanceof UnorderedList)) return [...a, ...b];
  const byKey = new Map([...a, ...b].map((item) => [itemKey(item, a.mapKeys, meter), item]));
  return UnorderedList.create(byKey.values(), a.mapKeys);
}

function itemKey(item: Value, mapKeys: readonly string[] | undefined, meter: Meter): string {
  return fingerprint(
    mapKeys !== undefined && isMapping(item) ? mapKeys.map((key) => item.get(key) ?? null) : item,
    meter,
  );
}

/** The same text for equal values. */
function fingerprint(value: Value, meter: Meter): string {
  meter.work(5 * visitSteps + (typeof value === "string" || value instanceof Uint8Array ? value.length / 8 : 0));
  if (typeof value === "string") return JSON.stringify(value);
  if (value instanceof Uint8Array) return `b${toHex(value)}`;
  if (isList(value)) {
    const items = value.map((item) => fingerprint(item, meter));
    return `[${(value instanceof UnorderedList ? items.sort() : items).join()}]`;
  }
  if (!isMapping(value)) return String(value instanceof Opaque ? value.identity : value);
  const entries = Array.from(value.keys(), (key) => fingerprint([key, value.get(key) ?? null], meter));
  return `{${entries.sort().join()}}`;
}

/** Negative, zero or positive. */
export function compare(a: Value, b: Value): number {
  if (typeof a === "string" && typeof b === "string") return compareStrings(a, b);
  const [left, right] = [numberOf(a), numberOf(b)];
  if (left !== undefined && right !== undefined) {
    const order = compareNumbers(left, right);
    return Number.isNaN(order) ? fail("NaN values cannot be ordered") : order;
  }
  if (typeof a === "boolean" && typeof b === "boolean") return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return compareBytes(a, b);
  if ((a instanceof Duration && b instanceof Duration) || (a instanceof Timestamp && b instanceof Timestamp))
    return compareNumbers(a.nanos, b.nanos);
  return noSuchOverload();
}

/** An integer is converted to a double to be compared with one. */
function compareNumbers(a: bigint | number, b: bigint | number): number {
  if (typeof a !== typeof b) return compareNumbers(Number(a), Number(b));
  if (a === b) return 0;
  return a < b ? -1 : a > b ? 1 : Number.NaN;
}

/** By code point. JavaScript compares UTF-16 units, which puts surrogates before U+E000. */
function compareStrings(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index++)
    if (a.charCodeAt(index) !== b.charCodeAt(index)) return (a.codePointAt(index) ?? 0) - (b.codePointAt(index) ?? 0);
  return a.length - b.length;
}
