// Validates a number against the range of its type and format, its bounds and multipleOf. Integers beyond 2^53 are
// bigints, and are compared exactly.
import type { Problems } from "@keelson/api";
import type { Schema } from "../schema/schema.ts";
import { formatOf } from "./formats.ts";

const float32Max = 3.4028235677973366e38;

export function validateNumber(value: number | bigint, schema: Schema, problems: Problems): void {
  const { minimum, maximum, exclusiveMinimum = false, exclusiveMaximum = false, multipleOf } = schema;
  const reject = (text: string): void => problems.invalid(value, `${problems.path} in body should be ${text}`);
  const format = formatOf(schema);
  if (!isInRange(value, schema.type, format)) {
    const wanted = `${schema.type} ${format === "" ? "(default format)" : `with format ${format}`}`;
    problems.elsewhere("").invalid("", `Checked value must be of type ${wanted} in ${problems.path}`);
  }
  if (multipleOf !== undefined && multipleOf <= 0)
    problems.invalid(multipleOf, `factor MultipleOf declared for ${problems.path} must be positive: ${multipleOf}`);
  else if (multipleOf !== undefined && !isMultiple(value, multipleOf)) reject(`a multiple of ${multipleOf}`);
  if (minimum !== undefined && (exclusiveMinimum ? value <= minimum : value < minimum))
    reject(`greater than ${exclusiveMinimum ? "" : "or equal to "}${minimum}`);
  if (maximum !== undefined && (exclusiveMaximum ? value >= maximum : value > maximum))
    reject(`less than ${exclusiveMaximum ? "" : "or equal to "}${maximum}`);
}

function isInRange(value: number | bigint, type: string | undefined, format: string): boolean {
  if (type !== "integer") return format !== "float" || Math.abs(Number(value)) < float32Max;
  const limit = 2 ** (format === "int32" ? 31 : 63);
  return (typeof value === "bigint" || Number.isInteger(value)) && value >= -limit && value < limit;
}

/** Tolerates floating-point error: 0.3 is a multiple of 0.1. */
function isMultiple(value: number | bigint, factor: number): boolean {
  const isWhole = (number: number | bigint): boolean => typeof number === "bigint" || Number.isInteger(number);
  if (isWhole(value) && isWhole(factor)) return BigInt(value) % BigInt(factor) === 0n;
  const times = Number(value) / Number(factor);
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.abs(times);
}
