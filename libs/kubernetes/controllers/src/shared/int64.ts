// Arithmetic on int64 fields. Beyond 2^53 such a field is a bigint, although its generated type says `number`.
import { integerOf } from "@keelson/api";

/** A comparator. Subtraction would throw for a number and a bigint. */
export function compareInt64(a: number, b: number): number {
  return Number(a > b) - Number(a < b);
}

/** `value + 1`, in the representation of such a field. */
export function nextInt64(value: number): number {
  return integerOf(BigInt(value) + 1n) as number;
}
