// Validation of fields that hold a count or a percentage.
import type { IntOrString } from "../object/json.ts";
import { percentOf } from "../values/int-or-string.ts";
import type { Problems } from "./problems.ts";

export function validateCountOrPercent(value: IntOrString | undefined, problems: Problems): void {
  if (typeof value === "number") problems.nonNegative(value);
  else if (value !== undefined && percentOf(value) === undefined)
    problems.invalid(
      value,
      "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')",
    );
}

export function validateAtMostAll(value: IntOrString | undefined, problems: Problems): void {
  if (value !== undefined && (percentOf(value) ?? 0) > 100) problems.invalid(value, "must not be greater than 100%");
}

/** True also for a malformed percentage, as upstream reads one. */
export function isZero(value: IntOrString | undefined): boolean {
  return (
    (typeof value === "string"
      ? (percentOf(value) ?? Number.parseInt(/^[-+]?\d+$/.test(value) ? value : "0"))
      : value) === 0
  );
}
