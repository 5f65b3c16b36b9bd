// Field selection and indexing. Both pass through optional values: `a.?b.c` is empty if `b` or `c` is absent.
import { fail } from "./failure.ts";
import { textOf } from "./text.ts";
import { isList, isMapping, lookUp, numberOf, Optional, typeNameOf, type Value, wholeNumberOf } from "./value.ts";

/** `operand[key]` and `operand.key`. */
export function access(operand: Value, key: Value): Value {
  if (operand instanceof Optional) return accessOptionally(operand, key);
  const found = find(operand, key);
  if (found !== undefined) return found;
  return fail(`${isList(operand) ? "index out of bounds" : "no such key"}: ${textOf(key) ?? typeNameOf(key)}`);
}

/** `operand[?key]` and `operand.?key`. */
export function accessOptionally(operand: Value, key: Value): Optional {
  const inner = operand instanceof Optional ? operand.value : operand;
  return inner === undefined ? Optional.none : new Optional(find(inner, key));
}

/** `has(operand.field)`. */
export function isPresent(operand: Value, field: string): boolean {
  const inner = operand instanceof Optional ? operand.value : operand;
  if (inner === undefined) return false;
  return isMapping(inner) ? inner.has(field) : find(inner, field) !== undefined;
}

function find(operand: Value, key: Value): Value | undefined {
  if (isMapping(operand)) return lookUp(operand, key);
  if (!isList(operand)) return undefined;
  const index = wholeNumberOf(key);
  if (index !== undefined) return operand[Number(index)];
  if (numberOf(key) === undefined) return fail(`unsupported index type '${typeNameOf(key)}' in list`);
  return fail(`unsupported index value ${textOf(key)} in list`);
}
