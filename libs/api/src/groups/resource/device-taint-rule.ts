// The strategy of DeviceTaintRule.
import type { DeviceTaintRule } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer, since } from "../../tables/printer.ts";

const deviceTaintRulePrinter = printer<DeviceTaintRule>(
  ["Name", "Key", "Value", "Effect", "TimeAdded", "Age"],
  (rule, nowMs) => {
    const { key, value = "", effect, timeAdded } = rule.spec.taint;
    const added = timeAdded === undefined ? "" : since(timeAdded, nowMs);
    return [nameOf(rule), key, value, effect, added, ageOf(rule, nowMs)];
  },
);

export const deviceTaintRuleStrategy = defineStrategy<DeviceTaintRule>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    if (spec?.taint !== undefined) spec.taint.timeAdded ??= metadata.creationTimestamp;
  },
  printer: deviceTaintRulePrinter,
});
