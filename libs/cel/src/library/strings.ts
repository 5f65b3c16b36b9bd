// The functions of cel-go's strings extension that the CEL library lacks: charAt, replace, reverse, format, quote.
import type { Environment } from "@marcbachmann/cel-js";
import { Duration, UnsignedInt } from "../engine.ts";
import { textLengthMax } from "../limits.ts";
import { fail } from "./fail.ts";

class Texts {}
class JsonPatches {}

export function addStrings(environment: Environment): void {
  environment
    .registerFunction("string.charAt(int): string", (text: string, at: bigint) => {
      const letters = Array.from(text);
      if (at < 0n || at > BigInt(letters.length)) return fail(`index out of range: ${at}`);
      return letters[Number(at)] ?? "";
    })
    .registerFunction("string.reverse(): string", (text: string) => Array.from(text).reverse().join(""))
    .registerFunction("string.replace(string, string): string", (text: string, old: string, by: string) =>
      replace(text, old, by, -1),
    )
    .registerFunction(
      "string.replace(string, string, int): string",
      (text: string, old: string, by: string, most: bigint) => replace(text, old, by, Number(most)),
    )
    .registerFunction("string.format(list): string", format)
    .registerType("Texts", Texts)
    .registerConstant("strings", "Texts", new Texts())
    .registerFunction("Texts.quote(string): string", (_: Texts, text: string) => JSON.stringify(text))
    .registerType("JsonPatches", JsonPatches)
    .registerConstant("jsonpatch", "JsonPatches", new JsonPatches())
    .registerFunction("JsonPatches.escapeKey(string): string", (_: JsonPatches, key: string) =>
      key.replaceAll("~", "~0").replaceAll("/", "~1"),
    );
}

/**
 * Replaces the first `most` occurrences, or all if it is negative. As in Go, an empty string matches around every
 * character.
 */
function replace(text: string, old: string, by: string, most: number): string {
  const places = old === "" ? text.length + 1 : text.split(old).length - 1;
  const count = most < 0 ? places : Math.min(places, most);
  if (text.length + count * by.length > textLengthMax) return fail("the resulting string is too long");
  let left = count;
  return text.replaceAll(old, (found) => (left-- > 0 ? by : found));
}

/** `%s %d %f %e %x %X %o %b %%` with an optional precision. */
function format(pattern: string, values: readonly unknown[]): string {
  let next = 0;
  const text = pattern.replaceAll(
    /%(?:\.(\d{1,3}))?(.?)/gs,
    (_all: string, digits: string | undefined, verb: string) => {
      if (verb === "%") return "%";
      if (next >= values.length) return fail(`index ${next} out of range`);
      return formatOne(values[next++], verb, digits === undefined ? 6 : Number(digits));
    },
  );
  return text;
}

function formatOne(value: unknown, verb: string, digits: number): string {
  const isWhole = typeof value === "bigint" || value instanceof UnsignedInt;
  const whole = isWhole ? BigInt(value.valueOf()) : 0n;
  switch (verb) {
    case "s":
      return show(value);
    case "d":
      return isWhole ? `${whole}` : fail("decimal clause can only be used on integers");
    case "f":
      return Number(value).toFixed(digits);
    case "e":
      return Number(value)
        .toExponential(digits)
        .replace(/e([+-])(\d)$/, "e$10$2");
    case "b":
      return typeof value === "boolean" ? (value ? "1" : "0") : whole.toString(2);
    case "o":
      return whole.toString(8);
    case "x":
    case "X": {
      const bytes =
        typeof value === "string" ? new TextEncoder().encode(value) : value instanceof Uint8Array ? value : undefined;
      const hex =
        bytes === undefined
          ? whole.toString(16)
          : [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
      return verb === "X" ? hex.toUpperCase() : hex;
    }
    default:
      return fail(`could not parse formatting clause: unrecognized formatting clause "${verb}"`);
  }
}

function show(value: unknown): string {
  if (value === null) return "null";
  if (value instanceof Date) return value.toISOString().replace(/\.000Z$/, "Z");
  if (value instanceof Duration || value instanceof UnsignedInt) return value.toString();
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  if (Array.isArray(value)) return `[${value.map(show).join(", ")}]`;
  if (value instanceof Map)
    return `{${[...value]
      .map(([key, inner]) => `${show(key)}: ${show(inner)}`)
      .sort()
      .join(", ")}}`;
  return String(value as string);
}
