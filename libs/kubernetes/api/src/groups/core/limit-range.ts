// The strategy of LimitRange.
import type { LimitRange, LimitRangeItem } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import {
  containerResourceNameProblems,
  isHugePages,
  isNativeResource,
  resourceNameProblems,
} from "../../validation/resources.ts";
import { compareQuantity, quantityMilliValue, quantityOf } from "../../values/quantity.ts";
import { roundToMilli } from "./resource-list.ts";

const limitTypes: ReadonlySet<string> = new Set(["Container", "PersistentVolumeClaim", "Pod"]);
const lists = ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] as const;

/** Pairs of bounds of which the first may not exceed the second, and the field at which that is reported. */
const orderings = [
  { low: "min", high: "max", at: "min", text: "min value {low} is greater than max value {high}" },
  {
    low: "min",
    high: "defaultRequest",
    at: "defaultRequest",
    text: "min value {low} is greater than default request value {high}",
  },
  {
    low: "defaultRequest",
    high: "max",
    at: "defaultRequest",
    text: "default request value {low} is greater than max value {high}",
  },
  {
    low: "defaultRequest",
    high: "default",
    at: "defaultRequest",
    text: "default request value {low} is greater than default limit value {high}",
  },
  { low: "min", high: "default", at: "default", text: "min value {low} is greater than default value {high}" },
  { low: "default", high: "max", at: "default", text: "default value {low} is greater than max value {high}" },
] as const;

const limitRangePrinter = printer<LimitRange>(["Name", "Created At"], (range) => [
  nameOf(range),
  range.metadata.creationTimestamp ?? unknown,
]);

export const limitRangeStrategy = defineStrategy<LimitRange>({
  allowCreateOnUpdate: true,
  defaults({ spec }) {
    for (const limit of spec?.limits ?? []) {
      roundToMilli(...lists.map((list) => limit[list]));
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
  const types = new Set<string>();
  problems.at("spec.limits").each(spec?.limits, (limit, at) => {
    at.at("type").optionalText(limit.type, limitTypeProblems);
    at.at("type").unique(limit.type, types);
    const nameRule =
      limit.type === "Pod" || limit.type === "Container" ? containerResourceNameProblems : resourceNameProblems;
    const bounds = { ...limit };
    for (const list of lists) {
      if (limit.type === "Pod" && list.startsWith("default") && limit[list] !== undefined) {
        at.at(list).forbidden("may not be specified when `type` is 'Pod'");
        delete bounds[list];
      }
      for (const name of Object.keys(bounds[list] ?? {})) at.at(list).key(name).optionalText(name, nameRule);
    }
    if (limit.type === "PersistentVolumeClaim" && (limit.min?.["storage"] ?? limit.max?.["storage"]) === undefined)
      at.at("limits").required("either minimum or maximum storage value is required, but neither was provided");
    for (const name of new Set(lists.flatMap((list) => Object.keys(bounds[list] ?? {})))) {
      validateOrder(bounds, name, at);
      validateRatio(bounds, name, at.at("maxLimitRequestRatio").key(name));
    }
  });
}

function limitTypeProblems(type: string): string[] {
  const problems = labelKeyProblems(type);
  const isKnown = problems.length > 0 || type.includes("/") || limitTypes.has(type);
  return isKnown ? problems : ["must be a standard limit type or fully qualified"];
}

function compare(a: string, b: string): number {
  return compareQuantity(quantityOf(a), quantityOf(b));
}

function validateOrder(limit: LimitRangeItem, name: string, problems: Problems): void {
  for (const { at, text, ...pair } of orderings) {
    const [low, high] = [limit[pair.low]?.[name], limit[pair.high]?.[name]];
    if (low !== undefined && high !== undefined && compare(low, high) > 0)
      problems.at(at).key(name).invalid(limit[at]?.[name], text.replace("{low}", low).replace("{high}", high));
  }
  const [request, standard] = [limit.defaultRequest?.[name], limit.default?.[name]];
  const mayOvercommit = isNativeResource(name) && !isHugePages(name);
  if (!mayOvercommit && request !== undefined && standard !== undefined && compare(request, standard) !== 0)
    problems
      .at("defaultRequest")
      .key(name)
      .invalid(request, `default value ${standard} must equal to defaultRequest value ${request} in ${name}`);
}

function validateRatio(limit: LimitRangeItem, name: string, at: Problems): void {
  const [ratio, min, max] = [limit.maxLimitRequestRatio?.[name], limit.min?.[name], limit.max?.[name]];
  if (ratio === undefined) return;
  if (compare(ratio, "1") < 0) at.invalid(ratio, `ratio ${ratio} is less than 1`);
  if (min === undefined || max === undefined) return;
  const milli = (amount: string): number => quantityMilliValue(quantityOf(amount));
  const widest = milli(max) / milli(min);
  if (milli(ratio) / 1000 > widest) at.invalid(ratio, `ratio ${ratio} is greater than max/min = ${widest.toFixed(6)}`);
}
