// Scalars as text, in Go's notation, and strings as sequences of code points.
import { strictText } from "@keelson/base";
import { textLengthMax } from "../limits.ts";
import { fail } from "./failure.ts";
import { Duration, Timestamp } from "./time.ts";
import { Uint, type Value } from "./value.ts";

/** The result of `string(value)`; undefined for a type that has none. */
export function textOf(value: Value): string | undefined {
  if (typeof value === "number") return formatDouble(value);
  if (typeof value !== "object") return String(value);
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Uint8Array) return strictText(value) ?? fail("invalid UTF-8 in bytes, cannot convert to string");
  return value instanceof Duration || value instanceof Timestamp ? value.toString() : undefined;
}

/** Go's `%g`. */
function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  if (Object.is(value, -0)) return "-0";
  const scientific = value.toExponential();
  const exponent = Number(scientific.slice(scientific.indexOf("e") + 1));
  return exponent < -4 || exponent >= 6 ? scientific.replace(/e([+-])(\d)$/, "e$10$2") : String(value);
}

/** Indexable by code point. */
export function codePointsOf(text: string): string | readonly string[] {
  return /[\ud800-\udbff]/.test(text) ? Array.from(text) : text;
}

export function sliceOf(points: string | readonly string[], from: number, to?: number): string {
  return typeof points === "string" ? points.slice(from, to) : points.slice(from, to).join("");
}

/** Fails before a string of this length is built, if it is too long. */
export function requireLength(length: number): void {
  if (length > textLengthMax) fail("the resulting string is too long");
}
