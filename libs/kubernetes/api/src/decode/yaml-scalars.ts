// The type of a YAML scalar as Kubernetes reads it: YAML 1.1, where `yes` is a boolean and `0644` is octal, but without
// base-60 numbers and timestamps, which stay text.
import { decodeBase64, text } from "@keelson/base";
import type { Scalar } from "yaml";
import { integerOf } from "../object/int64.ts";

export class YamlError extends Error {}

type Value = string | number | bigint | boolean | null;

const words = new Map<string, boolean | null>([
  ...["y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"].map((word) => [word, true] as const),
  ...["n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"].map((word) => [word, false] as const),
  ...["", "~", "null", "Null", "NULL"].map((word) => [word, null] as const),
]);

const integer = /^([-+]?)(0[xX][\da-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9]\d*)$/;
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;
const notFinite = /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;
/** Longer digit strings do not fit 64 bits in any base. */
const integerLengthMax = 80;

/** `scalar` comes from a parse with the failsafe schema, where every value is a string. */
export function scalarValue({ value, tag, type }: Scalar): Value {
  const source = typeof value === "string" ? value : "";
  switch (tag?.replace("tag:yaml.org,2002:", "")) {
    case undefined:
      return type === "PLAIN" ? plainValue(source) : source;
    case "bool":
    case "float":
    case "int":
    case "null":
      return plainValue(source);
    case "binary": {
      const decoded = decodeBase64(source.replaceAll(/\s/g, ""));
      if (!decoded.ok) throw new YamlError("!!binary value contains invalid base64 data");
      return text(decoded.bytes);
    }
    default:
      return source;
  }
}

function plainValue(source: string): Value {
  const word = words.get(source);
  if (word !== undefined) return word;
  if (!/^[-+.\d]/.test(source)) return source;
  if (notFinite.test(source)) throw new YamlError(`unsupported value: ${source}`);
  const digits = source.replaceAll("_", "");
  const [, sign, magnitude] = (digits.length <= integerLengthMax ? integer.exec(digits) : null) ?? [];
  if (magnitude !== undefined) {
    const whole = BigInt(magnitude.replace(/^0(?=\d)/, "0o"));
    if (whole < 2n ** 64n) return integerOf(sign === "-" ? -whole : whole);
  }
  return float.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : source;
}

/** Whether a string has to be quoted to be read back as a string. */
export function needsQuotes(source: string): boolean {
  return source === "<<" || notFinite.test(source) || typeof plainValue(source) !== "string";
}
