// The strategy of LimitRange.
import type { LimitRange } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { compareQuantity, quantityOf } from "../../values/quantity.ts";

const limitRangePrinter = printer<LimitRange>(["Name", "Created At"], (range) => [
  nameOf(range),
  range.metadata.creationTimestamp ?? unknown,
]);

export const limitRangeStrategy = defineStrategy<LimitRange>({
  allowCreateOnUpdate: true,
  defaults({ spec }) {
    for (const limit of spec?.limits ?? []) {
      if (limit.type !== "Container") continue;
      const standard = { ...limit.max, ...limit.default };
      const request = { ...limit.min, ...standard, ...limit.defaultRequest };
      if (Object.keys(standard).length > 0) limit.default = standard;
      if (Object.keys(request).length > 0) limit.defaultRequest = request;
    }
  },
  validate: validateLimitRange,
  printer: limitRangePrinter,
});

function validateLimitRange({ spec }: LimitRange, problems: Problems): void {
  for (const [index, limit] of (spec?.limits ?? []).entries()) {
    const at = problems.at("spec").at("limits").index(index);
    if (limit.type === "") at.at("type").required();
    for (const [resource, low] of Object.entries(limit.min ?? {})) {
      const high = limit.max?.[resource];
      if (high !== undefined && compareQuantity(quantityOf(low), quantityOf(high)) > 0)
        at.at("min").key(resource).invalid(low, `min value ${low} is greater than max value ${high}`);
    }
    for (const [resource, request] of Object.entries(limit.defaultRequest ?? {})) {
      const standard = limit.default?.[resource];
      if (standard !== undefined && compareQuantity(quantityOf(request), quantityOf(standard)) > 0)
        at.at("defaultRequest")
          .key(resource)
          .invalid(request, `default request value ${request} is greater than default limit value ${standard}`);
    }
  }
}
