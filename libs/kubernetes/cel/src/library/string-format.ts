// `"%s has %d".format([name, count])`, as version 2 of cel-go's string extension does it: fractions are written for the
// locale en-US, and the items of lists and maps as CEL literals.
import { toHex, utf8 } from "@keelson/base";
import { fail } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { textOf } from "../runtime/text.ts";
import { Duration, Timestamp } from "../runtime/time.ts";
import { isList, isMapping, numberOf, typeNameOf, TypeValue, type Value } from "../runtime/value.ts";

type Clause = {
  /** The names of the types that the clause takes. */
  readonly types: RegExp;
  readonly complaint: string;
  readonly write: (value: Value, precision: number, meter: Meter) => string;
};

const clausePattern = /%(?:%|(?:\.(\d*))?(.|$))/gs;
/** The most that `toFixed` gives. */
const precisionMax = 100;

const inRadix = (radix: number) => (value: Value) => {
  if (typeof value === "string" || value instanceof Uint8Array)
    return toHex(typeof value === "string" ? utf8(value) : value);
  return (numberOf(value) ?? Number(value)).toString(radix);
};

const hex: Clause = {
  types: /^(?:u?int|bytes|string)$/,
  complaint: "only integers, byte buffers, and strings can be formatted as hex",
  write: inRadix(16),
};

const clauses: ReadonlyMap<string, Clause> = new Map<string, Clause>([
  [
    "s",
    {
      types: /^(?:string|bool|bytes|u?int|double|list|map|type|null_type|google\.protobuf\.(?:Duration|Timestamp))$/,
      complaint:
        "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps",
      write: (value, _, meter) => plainText(value, meter),
    },
  ],
  ["d", { types: /^u?int$/, complaint: "decimal clause can only be used on integers", write: inRadix(10) }],
  ["f", { types: /^(?:double|string)$/, complaint: "fixed-point clause can only be used on doubles", write: fixed }],
  [
    "e",
    { types: /^(?:double|string)$/, complaint: "scientific clause can only be used on doubles", write: scientific },
  ],
  [
    "b",
    { types: /^(?:u?int|bool)$/, complaint: "only integers and bools can be formatted as binary", write: inRadix(2) },
  ],
  ["o", { types: /^u?int$/, complaint: "octal clause can only be used on integers", write: inRadix(8) }],
  ["x", hex],
  ["X", { ...hex, write: (value) => inRadix(16)(value).toUpperCase() }],
]);

export function formatString(template: string, args: readonly Value[], meter: Meter): string {
  const problem = formatStringProblem(template, args.slice(0, template.length).map(typeNameOf), { isRunning: true });
  if (problem !== undefined) fail(problem.message);
  let index = 0;
  return template.replaceAll(clausePattern, (whole, digits: string | undefined, verb: string) => {
    if (whole === "%%") return "%";
    const text = clauses.get(verb)?.write(args[index++] ?? null, Number(digits ?? 6), meter) ?? "";
    meter.work(50 + 5 * text.length);
    return text;
  });
}

/** Checks a format string against the names of its arguments' types. `argument` is the index of the one at fault. */
export function formatStringProblem(
  template: string,
  types: readonly string[],
  { isRunning = false } = {},
): { readonly message: string; readonly argument?: number } | undefined {
  let argument = 0;
  for (const [whole, digits, verb = ""] of template.matchAll(clausePattern)) {
    if (whole === "%%") continue;
    const [clause, type] = [clauses.get(verb), types[argument]];
    if (type === undefined) return { message: `index ${argument} out of range` };
    if (verb === "") return { message: "unexpected end of string" };
    if (digits === "") return { message: "could not parse formatting clause: error while parsing precision" };
    if (clause === undefined)
      return { message: `could not parse formatting clause: unrecognized formatting clause "${verb}"` };
    // In untyped JSON, a double without a fraction has become an int.
    const fits = clause.types.test(type) || (isRunning && type === "int" && "ef".includes(verb));
    if (type !== "dyn" && !fits)
      return { message: `error during formatting: ${clause.complaint}, was given ${type}`, argument };
    argument++;
  }
  if (isRunning || argument === types.length) return undefined;
  return { message: `too many arguments supplied to string.format (expected ${argument}, got ${types.length})` };
}

function plainText(value: Value, meter: Meter): string {
  if (value === null) return "null";
  if (value instanceof TypeValue) return value.name;
  if (isList(value)) return `[${value.map((item) => literalText(item, meter)).join(", ")}]`;
  if (!isMapping(value))
    return textOf(value) ?? fail(`error during formatting: no formatting function for ${typeNameOf(value)}`);
  const entries = Array.from(
    value.keys(),
    (key) => [literalText(key, meter), literalText(value.get(key) ?? null, meter)] as const,
  );
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map((entry) => entry.join(":")).join(", ")}}`;
}

function literalText(value: Value, meter: Meter): string {
  const text = plainText(value, meter);
  meter.work(20 + 5 * text.length);
  if (typeof value === "number") return Number.isFinite(value) ? roundToEven(value, 6) : `"${text}"`;
  if (typeof value === "string") return JSON.stringify(text);
  if (value instanceof Uint8Array) return `b${JSON.stringify(text)}`;
  if (value instanceof Timestamp) return `timestamp("${text}")`;
  return value instanceof Duration ? `duration("${text}")` : text;
}

/** Strings stand for the doubles that JSON lacks. */
function doubleOf(value: Value): number {
  if (typeof value !== "string" || /^(?:NaN|-?Infinity)$/.test(value))
    return Number(numberOf(value) ?? (value as string));
  return fail("error during formatting: fixed-point clause can only be used on doubles, was given string");
}

function nonFinite(value: number): string {
  return Number.isNaN(value) ? "NaN" : value < 0 ? "-∞" : "∞";
}

function fixed(value: Value, precision: number): string {
  const number = doubleOf(value);
  if (!Number.isFinite(number)) return nonFinite(number);
  return roundToEven(number, Math.min(precision, precisionMax)).replace(/\d+/, (whole) =>
    whole.replaceAll(/\B(?=(?:\d{3})+$)/g, ","),
  );
}

/** The number after the dot is a width here, and there are always six decimals. */
function scientific(value: Value, width: number): string {
  const number = doubleOf(value);
  const [mantissa, exponent = ""] = number.toExponential(6).split("e");
  const digits = exponent
    .slice(1)
    .padStart(2, "0")
    .replaceAll(/\d/g, (digit) => "⁰¹²³⁴⁵⁶⁷⁸⁹".charAt(Number(digit)));
  const text = `${mantissa}×10${exponent.startsWith("-") ? "⁻" : ""}${digits}`;
  return (Number.isFinite(number) ? text : nonFinite(number)).padStart(Math.min(width, precisionMax));
}

/** `toFixed` rounds an exact half away from zero, and switches to an exponent at 1e21. */
function roundToEven(value: number, precision: number): string {
  if (Math.abs(value) >= 1e21) return `${BigInt(value)}${(0).toFixed(precision).slice(1)}`;
  const exact = value.toFixed(precisionMax);
  const end = exact.indexOf(".") + 1 + precision;
  const truncated = exact.slice(0, precision === 0 ? end - 1 : end);
  return /^50*$/.test(exact.slice(end)) && /[02468]$/.test(truncated) ? truncated : value.toFixed(precision);
}
