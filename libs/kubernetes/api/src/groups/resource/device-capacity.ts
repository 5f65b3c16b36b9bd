// Validation of the policy by which several claims share a device's capacity.
import type { CapacityRequestPolicyRange, DeviceCapacity } from "../../gen/resource-v1.ts";
import type { Problems } from "../../validation/problems.ts";
import { quantityOf } from "../../values/quantity.ts";
import { validateList } from "./device-rules.ts";

const validValuesMax = 10;

type Amounts = { readonly capacity: string; readonly fallback: string };

const amount = (text: string): bigint => quantityOf(text).nanos;

export function validateRequestPolicy(
  { value, requestPolicy }: DeviceCapacity,
  isShared: boolean,
  problems: Problems,
): void {
  if (requestPolicy === undefined) return;
  const at = problems.at("requestPolicy");
  const { default: fallback, validRange, validValues = [] } = requestPolicy;
  if (!isShared) return at.forbidden("allowMultipleAllocations must be true");
  if (validValues.length > 0 && validRange !== undefined)
    return at.forbidden(
      'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time',
    );
  if (validValues.length === 0 && validRange === undefined) return;
  const field = validRange === undefined ? "validValues" : "validRange";
  if (fallback === undefined) return at.at("default").required(`required when ${field} is defined`);
  const amounts = { capacity: value, fallback };
  if (validRange === undefined) validateValues(validValues, amounts, at.at(field));
  else validateRange(validRange, amounts, at.at(field));
}

function validateValues(values: readonly string[], { capacity, fallback }: Amounts, problems: Problems): void {
  for (const [i, value] of values.entries())
    if (amount(value) < amount(values[i - 1] ?? value))
      problems.index(i).invalid(value, "values must be sorted in ascending order");
  validateList(
    values,
    {
      max: validValuesMax,
      unique: { key: (value) => String(amount(value)) },
      each: (value, at) => {
        if (amount(value) > amount(capacity)) at.invalid(value, `option is larger than capacity value: ${capacity}`);
      },
    },
    problems,
  );
  if (values.every((value) => amount(value) !== amount(fallback)))
    problems.invalid(fallback, "default value is not valid according to the requestPolicy");
}

function validateRange(
  { min, max, step }: CapacityRequestPolicyRange,
  { capacity, fallback }: Amounts,
  problems: Problems,
): void {
  if (min === undefined) return problems.at("min").required("required when validRange is defined");
  if (amount(min) > amount(capacity)) problems.at("min").invalid(min, `min is larger than capacity value: ${capacity}`);
  if (amount(fallback) < amount(min)) problems.at("min").invalid(fallback, `default is less than min: ${min}`);
  if (max !== undefined) {
    const at = problems.at("max");
    if (amount(min) > amount(max)) at.invalid(min, `min is larger than max: ${max}`);
    if (amount(max) > amount(capacity)) at.invalid(max, `max is larger than capacity value: ${capacity}`);
    if (amount(fallback) > amount(max)) at.invalid(fallback, `default is more than max: ${max}`);
  }
  if (step === undefined) return;
  const at = problems.at("step");
  if (amount(step) === 0n) return at.invalid(step, "must not be zero");
  if (amount(min) + amount(step) > amount(capacity))
    at.invalid(step, `one step is larger than capacity value: ${capacity}`);
  for (const value of [fallback, max ?? min])
    if ((amount(value) - amount(min)) % amount(step) !== 0n)
      at.invalid(value, `value is not a multiple of a given step (${step}) from (${min})`);
}
