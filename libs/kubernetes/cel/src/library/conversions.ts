// The type conversions of the standard library.
import { utf8 } from "@keelson/base";
import { upTo } from "../cost/size.ts";
import { fail } from "../runtime/failure.ts";
import { textOf } from "../runtime/text.ts";
import { type Duration, nanosPerSecond, parseGoDuration, parseTimestamp, Timestamp } from "../runtime/time.ts";
import {
  checkedInt,
  checkedUint,
  isInt64,
  isUint64,
  typeNameOf,
  TypeValue,
  Uint,
  type Value,
} from "../runtime/value.ts";
import { global, type Overload, scans } from "./overload.ts";

export function conversions(): readonly Overload[] {
  const same = (value: Value): Value => value;
  const toText = (value: Value): Value => textOf(value) ?? null;
  return [
    ...["bool", "bytes", "double", "duration", "int", "string", "timestamp", "uint"].map((type) =>
      global(`${type}(${type}): ${type}`, same),
    ),
    global("dyn(A): dyn", same),
    global("type(A): type<A>", (value: Value) => new TypeValue(typeNameOf(value))),
    global("bool(string): bool", parseBool),
    global("bytes(string): bytes", utf8, scans(0, { size: ({ max }) => upTo(4 * max) })),
    global("double(int): double", (value: bigint) => Number(value)),
    global("double(uint): double", ({ value }: Uint) => Number(value)),
    global("double(string): double", parseDouble),
    global("int(uint): int", ({ value }: Uint) => checkedInt(value)),
    global("int(double): int", (value: number) =>
      Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : fail("integer overflow"),
    ),
    global("int(string): int", (text: string) => parseWhole(text, "int")),
    global("int(duration): int", ({ nanos }: Duration) => nanos),
    global("int(timestamp): int", ({ seconds }: Timestamp) => seconds),
    global("uint(int): uint", checkedUint),
    global("uint(double): uint", (value: number) =>
      value >= 0 && value < 2 ** 64 ? new Uint(BigInt(Math.trunc(value))) : fail("unsigned integer overflow"),
    ),
    global("uint(string): uint", (text: string) => new Uint(parseWhole(text, "uint"))),
    ...["bool", "double", "duration", "int", "timestamp", "uint"].map((type) =>
      global(`string(${type}): string`, toText),
    ),
    global("string(bytes): string", toText, scans(0, { size: ({ max }) => upTo(max) })),
    global(
      "duration(string): duration",
      (text: string) => parseGoDuration(text) ?? invalid("google.protobuf.Duration"),
    ),
    global(
      "timestamp(string): timestamp",
      (text: string) => parseTimestamp(text) ?? invalid("google.protobuf.Timestamp"),
    ),
    global("timestamp(int): timestamp", (seconds: bigint) => new Timestamp(seconds * nanosPerSecond)),
  ];
}

function parseBool(text: string): boolean {
  if (/^(?:1|t|T|true|True|TRUE)$/.test(text)) return true;
  return /^(?:0|f|F|false|False|FALSE)$/.test(text) ? false : invalid("bool");
}

function parseWhole(text: string, type: "int" | "uint"): bigint {
  const [, sign = "", digits] = /^([+-]?)0*(\d{1,20})$/.exec(text) ?? [];
  const value = digits === undefined ? invalid(type) : BigInt(sign + digits);
  return (type === "int" ? isInt64(value) : sign === "" && isUint64(value)) ? value : invalid(type);
}

function parseDouble(text: string): number {
  if (/^nan$/i.test(text)) return Number.NaN;
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return text.startsWith("-") ? -Infinity : Infinity;
  const value = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text) ? Number(text) : Number.NaN;
  return Number.isFinite(value) ? value : invalid("double");
}

function invalid(type: string): never {
  return fail(`type conversion error from 'string' to '${type}'`);
}
